using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The calls that need no session: current user, sign-in and sign-out.</summary>
internal sealed class SignInApi(IConsoleHost host, SessionStore sessions)
{
    /// <summary>False when the call is none of these.</summary>
    public async Task<bool> TryServeAsync(string name, Exchange exchange)
    {
        switch (name)
        {
            case "GET session":
                await DescribeAsync(exchange);
                return true;
            case "POST session" when host.Methods.Count > 0:
                await SignInAsync(exchange);
                return true;
            case "DELETE session" when host.Methods.Count > 0:
                sessions.SignOut(exchange.Context);
                await exchange.RespondAsync(new { });
                return true;
            default:
                return false;
        }
    }

    private async Task DescribeAsync(Exchange exchange)
    {
        string? user = null;
        bool hasCertificate = false;
        try
        {
            user = sessions.FindSignedIn(exchange.Context)?.User.Name;
            if (user is null && host.HasCertificate(exchange.Context))
            {
                using SessionUse use = await sessions.UseAsync(exchange.Context);
                user = use.Session.User.Name;
                hasCertificate = true;
            }
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.Unauthenticated or ErrorCode.Busy)
        {
            // No session yet. The page still needs the authentication methods.
        }

        // Only users with access see the version.
        bool hasAccess = user is not null || host.Methods.Count == 0;
        await exchange.RespondAsync(new
        {
            user,
            hasCertificate,
            host.Methods,
            host.NodeId,
            Version = hasAccess ? host.Version : null,
            SignOutReason = hasAccess ? null : sessions.SignOutReason(exchange.Context),
        });
    }

    private async Task SignInAsync(Exchange exchange)
    {
        Form form = await exchange.ReadAsync<Form>(2 * Limits.TokenBytesMax);
        Credentials credentials = form.Token is { } token ? Credentials.Token(token) : Credentials.Password(form.User, form.Password);
        Result<IConsoleUser> user = await host.SignInAsync(exchange.Context, await credentials.Header(CancellationToken.None));
        if (!user.IsOk)
        {
            throw new LogBrokerException(user.Error.Code, user.Error.Message);
        }

        sessions.SignIn(exchange.Context, user.Value);
        await exchange.RespondAsync(new { });
    }

    private sealed record Form(string User = "", string Password = "", string? Token = null);
}
