"""Passes a part of the caller's environment to the script tests.

They download servers and packages into the user's cache. --test_env would give these variables to
every test, so that no cached result could be shared between two users.
"""

_PROXIES = ["http_proxy", "https_proxy", "no_proxy"]
_VARIABLES = _PROXIES + [each.upper() for each in _PROXIES] + [
    "CONDA_SSL_VERIFY",
    "CURL_CA_BUNDLE",
    "HOME",
    "MAMBA_SSL_VERIFY",
    "MUSTER_RELEASES",
    "NODE_EXTRA_CA_CERTS",
    "NPM_CONFIG_REGISTRY",
    "REQUESTS_CA_BUNDLE",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
    "XDG_CACHE_HOME",
    "npm_config_registry",
]

# tools/setup accepts these programs anywhere on the caller's PATH.
_PROGRAMS = ["bazel", "chromium", "micromamba", "node", "npm", "pgbouncer", "promtool"]

def _quoted(text):
    return "'%s'" % text.replace("'", "'\\''")

def _caller_environment(ctx):
    lines = [
        "export %s=%s" % (name, _quoted(ctx.os.environ[name]))
        for name in _VARIABLES
        if name in ctx.os.environ
    ]
    found = [ctx.which(name) for name in _PROGRAMS]
    lines += ["PATH=$PATH:" + _quoted(str(path.dirname)) for path in found if path]
    ctx.file("sh", "\n".join(lines + [""]), executable = False)
    ctx.file("BUILD.bazel", 'exports_files(["sh"])', executable = False)

caller_environment = repository_rule(
    _caller_environment,
    environ = _VARIABLES + ["PATH"],
    local = True,
)
