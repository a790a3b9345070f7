"""The application for Flask's development server."""

import flask

app = flask.Flask(__name__)
app.add_url_rule("/", "index", lambda: "", methods=["GET", "POST"])
