using System.Buffers.Text;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Server;
using Broker.Server.Http;
using Broker.Server.Security.Sasl;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.SignIn;

/// <summary>
/// The console's single sign-on: the authorization code flow with PKCE. The browser holds the state, the verifier and
/// the tokens, so each step works on any broker. These routes are outside <c>/api</c>, and need no credentials.
/// </summary>
internal sealed class SignInEndpoints(HttpApiHost host) : IDisposable
{
    private const int MaxBodyBytes = 32 << 10;

    private readonly IdentityProvider? _provider = ProviderOf(host.Node());

    private IdentityProvider Provider => _provider ?? throw new ProblemException(
        404, "NOT_FOUND", "This broker has no single sign-on.",
        "Set http.oidc.client.id; see docs/operate/console.md.");

    public void Map(IEndpointRouteBuilder root)
    {
        root.MapGet("/oidc", DescribeAsync);
        root.MapPost("/oidc/start", StartAsync);
        root.MapPost("/oidc/token", RedeemAsync);
    }

    public void Dispose() => _provider?.Dispose();

    private static IdentityProvider? ProviderOf(BrokerNode node) =>
        (node.Options.Security.Tokens, OidcClient.Of(node.Options.HttpApi)) is ({ } tokens, { } client)
            ? new IdentityProvider(tokens.Issuer, client)
            : null;

    private static string NewSecret() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));

    private static Task WriteAsync<T>(HttpContext http, T body) =>
        http.Response.WriteAsJsonAsync(body, ApiJson.ForResponse<T>(http), cancellationToken: http.RequestAborted);

    private static async Task<T> ReadAsync<T>(HttpContext http, JsonTypeInfo<T> type)
    {
        if (!http.Request.HasJsonContentType())
            throw JsonBody.NotJson();

        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxBodyBytes;
        using MemoryStream body = new();
        await http.Request.Body.CopyToAsync(body, http.RequestAborted);
        try
        {
            return JsonSerializer.Deserialize(body.ToArray(), type) ?? throw new JsonException(null, "$", 0, 0);
        }
        catch (JsonException failure)
        {
            throw JsonErrors.Explain(failure, body.ToArray(), type);
        }
    }

    // The browser supplies the address, because a proxy may terminate TLS or add a path. Its host must be this one.
    private static string CheckRedirect(HttpContext http, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
        && Uri.TryCreate($"{url.Scheme}://{http.Request.Headers.Host}", UriKind.Absolute, out Uri? own)
        && own.Authority == url.Authority
            ? text
            : throw Inputs.Invalid("redirectUri", text, "the address of this console, without a query");

    /// <summary>Some providers issue opaque access tokens. Their ID token works if its audience is expected.</summary>
    private static async Task<(string Token, Login Login)> ValidateAsync(Authenticator tokens, TokenResponse issued)
    {
        try
        {
            return (issued.AccessToken!, await tokens.CheckTokenAsync(issued.AccessToken!));
        }
        catch (AuthenticationException access) when (issued.IdToken is { } id)
        {
            try
            {
                return (id, await tokens.CheckTokenAsync(id));
            }
            catch (AuthenticationException identity) when (identity.Message != access.Message)
            {
                throw new AuthenticationException($"{access.Message} (access token); {identity.Message} (ID token)");
            }
        }
    }

    private Task DescribeAsync(HttpContext http) => WriteAsync(http, new SignInMethods(_provider is not null));

    private async Task StartAsync(HttpContext http)
    {
        IdentityProvider provider = Provider;
        SignInRequest request = await ReadAsync(http, ApiJson.Default.SignInRequest);
        (string state, string verifier) = (NewSecret(), NewSecret());
        string url = await provider.AuthorizationUrlAsync(
            CheckRedirect(http, request.RedirectUri), state, verifier, request.ForceLogin, http.RequestAborted);
        await WriteAsync(http, new SignInStart(url, state, verifier));
    }

    private async Task RedeemAsync(HttpContext http)
    {
        IdentityProvider provider = Provider;
        Dictionary<string, string> grant = await ReadAsync(http, ApiJson.Default.SignInGrant) switch
        {
            { Code: { } code, Verifier: { Length: > 0 } verifier, RedirectUri: { } uri, RefreshToken: null } => new()
            {
                ["grant_type"] = "authorization_code",
                ["code"] = code,
                ["code_verifier"] = verifier,
                ["redirect_uri"] = CheckRedirect(http, uri),
            },
            { RefreshToken: { } refresh, Code: null } =>
                new() { ["grant_type"] = "refresh_token", ["refresh_token"] = refresh },
            _ => throw ProblemException.Invalid(
                "The grant is incomplete.", "Send code, verifier and redirectUri; or only refreshToken."),
        };
        TokenResponse issued = await provider.RedeemAsync(grant, http.RequestAborted);
        BrokerNode node = host.Node();
        try
        {
            (string token, Login login) = await ValidateAsync(node.Context.Security.Authenticator, issued);
            TimeSpan lifetime = login.Expiry!.Value - DateTimeOffset.UtcNow - node.Options.Security.Tokens!.ClockSkew;
            await WriteAsync(http, new SignInTokens(token, (long)lifetime.TotalMilliseconds, issued.RefreshToken));
        }
        catch (AuthenticationException failure)
        {
            node.Context.Security.Audit.AuthenticationFailed(
                null, HttpAuthentication.AddressOf(http), HttpAuthentication.Listener, "OIDC", failure.Message);
            throw new ProblemException(
                403, "TOKEN_REJECTED", $"The broker rejects the identity provider's token: {failure.Message}.",
                "Ask an administrator to check http.oidc.scope, http.oidc.audience and the sasl.oauthbearer settings.");
        }
    }
}

internal sealed record SignInMethods(bool Enabled);

internal sealed record SignInRequest(string RedirectUri, bool ForceLogin = false);

internal sealed record SignInStart(string Url, string State, string Verifier);

internal sealed record SignInGrant(
    string? Code = null, string? Verifier = null, string? RedirectUri = null, string? RefreshToken = null);

internal sealed record SignInTokens(string Token, long ExpiresInMs, string? RefreshToken);
