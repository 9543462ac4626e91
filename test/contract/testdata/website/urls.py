import views
from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import LoginView
from django.http import HttpRequest, HttpResponse
from django.shortcuts import render
from django.urls import path


@login_required
def orders(request: HttpRequest) -> HttpResponse:
    if request.method == "POST":
        views.announce(request.user.tenant, request.POST["order"])
    return render(request, "orders.html", {"user": request.user, "key": request.session.session_key})


urlpatterns = [
    path("", orders),
    path("login/", LoginView.as_view(template_name="login.html")),
    path("logout/", views.log_out),
]
