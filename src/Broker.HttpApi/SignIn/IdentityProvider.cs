using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Broker.HttpApi.Errors;
using Broker.Server.Http;

namespace Broker.HttpApi.SignIn;

/// <summary>
/// Calls the OpenID Connect provider for the console, whose content security policy allows no other host. It contacts
/// only the configured issuer and the token endpoint that the issuer names. Thread-safe.
/// </summary>
internal sealed class IdentityProvider(string issuer, OidcClient client) : IDisposable
{
    /// <summary>The callers are not authenticated.</summary>
    private const int MaxConcurrentCalls = 16;
    private static readonly TimeSpan DiscoveryLifetime = TimeSpan.FromMinutes(10);

    // A redirect would take the code and the client secret to another host.
    private readonly HttpClient _http = new(
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            PooledConnectionLifetime = DiscoveryLifetime,
        })
    {
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = 1 << 20,
    };

    private volatile ProviderEndpoints? _endpoints;
    private int _calls;

    public async Task<string> AuthorizationUrlAsync(
        string redirectUri, string state, string verifier, bool forcesLogin, CancellationToken token) =>
        client.AuthorizationUrl(
            (await DiscoverAsync(token)).Authorization.AbsoluteUri, redirectUri, state, verifier, forcesLogin);

    /// <exception cref="ProblemException">401 if the provider refuses the grant, and 502 if it fails.</exception>
    public async Task<TokenResponse> RedeemAsync(Dictionary<string, string> grant, CancellationToken token)
    {
        ProviderEndpoints endpoints = await DiscoverAsync(token);
        using HttpRequestMessage request = client.TokenRequest(endpoints.Token, grant, endpoints.PostsSecret);
        TokenResponse response = await SendAsync(request, ProviderJson.Default.TokenResponse, token);
        string cause = response.ErrorDescription ?? response.Error ?? "it issued no token";
        return response is { Error: null, AccessToken: not null }
            ? response
            : throw new ProblemException(
                401, "UNAUTHENTICATED", $"The identity provider refused the sign-in: {cause}",
                "Sign in again. If that fails, check the http.oidc settings against the provider's.");
    }

    public void Dispose() => _http.Dispose();

    private static ProblemException Failed(string detail) => new(
        502, "IDENTITY_PROVIDER_FAILED", detail,
        "Check that the broker can reach sasl.oauthbearer.expected.issuer, and trusts its certificate.");

    private async Task<ProviderEndpoints> DiscoverAsync(CancellationToken token)
    {
        if (_endpoints is { } known && Stopwatch.GetElapsedTime(known.LoadedAt) < DiscoveryLifetime)
            return known;

        Uri address = new(issuer.TrimEnd('/') + "/.well-known/openid-configuration");
        using HttpRequestMessage request = new(HttpMethod.Get, address);
        Discovery found = await SendAsync(request, ProviderJson.Default.Discovery, token);
        if (found.Issuer != issuer)
            throw Failed($"{address} names the issuer '{found.Issuer}' instead of '{issuer}'.");

        return _endpoints = new ProviderEndpoints(
            Require("authorization_endpoint", found.AuthorizationEndpoint),
            Require("token_endpoint", found.TokenEndpoint),
            found.TokenEndpointAuthMethodsSupported?.Contains("client_secret_basic") == false,
            Stopwatch.GetTimestamp());

        Uri Require(string name, string? text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
            && (url.Scheme == "https" || url.Scheme == address.Scheme)
                ? url
                : throw Failed($"{address} has no {name} with the scheme https.");
    }

    private async Task<T> SendAsync<T>(HttpRequestMessage request, JsonTypeInfo<T> type, CancellationToken token)
    {
        try
        {
            if (Interlocked.Increment(ref _calls) > MaxConcurrentCalls)
                throw ProblemException.Overloaded("Too many sign-ins are in progress.");

            // The token endpoint explains a refusal in the body of a 400 or 401 response.
            using HttpResponseMessage response = await _http.SendAsync(request, token);
            int status = (int)response.StatusCode;
            if (status != 200 && !(request.Method == HttpMethod.Post && status is 400 or 401 or 403))
                throw Failed($"{request.RequestUri} returned status {status}.");

            return JsonSerializer.Deserialize(await response.Content.ReadAsByteArrayAsync(token), type)
                ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw Failed($"{request.RequestUri} did not return the JSON of OpenID Connect.");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !token.IsCancellationRequested)
        {
            string cause = e is HttpRequestException ? e.GetBaseException().Message : "it timed out";
            throw Failed($"The request to {request.RequestUri} failed: {cause}");
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }

    private sealed record ProviderEndpoints(Uri Authorization, Uri Token, bool PostsSecret, long LoadedAt);
}

internal sealed record Discovery(
    string? Issuer, string? AuthorizationEndpoint, string? TokenEndpoint, string[]? TokenEndpointAuthMethodsSupported);

internal sealed record TokenResponse(
    string? AccessToken, string? IdToken, string? RefreshToken, string? Error, string? ErrorDescription);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(Discovery))]
[JsonSerializable(typeof(TokenResponse))]
internal sealed partial class ProviderJson : JsonSerializerContext;
