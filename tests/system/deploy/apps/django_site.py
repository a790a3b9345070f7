"""The settings and routes for Django's development server."""

from django import http, urls

ALLOWED_HOSTS = ["*"]
ROOT_URLCONF = __name__
SECRET_KEY = "test"
urlpatterns = [urls.path("", lambda _: http.HttpResponse())]
