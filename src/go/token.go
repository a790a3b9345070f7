package muster

import (
	"os"
	"regexp"
	"strings"
)

var (
	tokenComment = regexp.MustCompile(`(^|\s)#.*`)
	validToken   = regexp.MustCompile(`^[!-~]+$`)
)

// token returns "" if there is none. A token file has the format that the commands accept.
func (c *Client) token(agent *endpoint) (string, error) {
	file := os.Getenv("MUSTER_TOKEN_FILE")
	if !agent.isTCP || (c.Token == "" && file == "") {
		return "", nil
	}
	token, source := strings.TrimSpace(c.Token), "Client.Token"
	if c.Token == "" {
		content, err := os.ReadFile(file)
		if err != nil {
			return "", &Error{Code: CodeForbidden, Err: err,
				Message: "cannot read the token", Hint: "check MUSTER_TOKEN_FILE"}
		}
		source = "the token file " + file
		token = strings.TrimSpace(strings.TrimPrefix(string(content), "\ufeff"))
		// A single word is the token, even if it begins with '#'.
		if !validToken.MatchString(token) {
			token = strings.TrimSpace(tokenComment.ReplaceAllString(token, ""))
		}
	}
	if !validToken.MatchString(token) {
		return "", &Error{Code: CodeForbidden,
			Message: source + " must contain exactly one token"}
	}
	return token, nil
}
