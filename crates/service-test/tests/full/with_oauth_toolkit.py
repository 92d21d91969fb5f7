"""The token endpoint of django-oauth-toolkit. With the argument `setup`, it creates the tables and one refresh token."""

import datetime
import os
import sys

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.utils import timezone

settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "oauth2_provider"],
    ROOT_URLCONF="oauth2_provider.urls",
    ALLOWED_HOSTS=["*"],
    SECRET_KEY="test",
    USE_TZ=False,
)
django.setup()


def create(model: str, **fields: object) -> object:
    return apps.get_model(model).objects.create(**fields)


if sys.argv[1:] == ["setup"]:
    call_command("migrate", verbosity=0)
    user = create("auth.User", username="user")
    client = {"client_id": "client", "client_type": "public", "authorization_grant_type": "password"}
    owner = {"user": user, "application": create("oauth2_provider.Application", **client)}
    expires = timezone.now() + datetime.timedelta(days=1)
    access = create("oauth2_provider.AccessToken", token="access", expires=expires, scope="read", **owner)
    create("oauth2_provider.RefreshToken", token="refresh", access_token=access, **owner)
else:
    call_command("runserver", os.environ["PORT"], "--noreload")
