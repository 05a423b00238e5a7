using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Configuration;

/// <summary>The settings of the HTTP API.</summary>
internal static class HttpApiSettings
{
    public static readonly Setting<bool> Enable = SettingKind.Flag(
        "http.api.enable", false, "Serve the [HTTP API](http-api.md) and the web console at `http.bind`.");

    public static readonly Setting<bool> RabbitMq = SettingKind.Flag(
        "http.api.rabbitmq.enable", false,
        "With the HTTP API, also serve a part of [RabbitMQ's management API](rabbitmq-api.md).");

    private static readonly HttpApiOptions Defaults = new();

    private static readonly Setting<string> AllowedHosts = new(
        "http.api.allowed.hosts", "", "comma-separated host names or addresses without ports, *, or empty",
        "Host headers to accept besides localhost and the broker's own names and addresses.",
        text => Split(text).All(IsHost) ? text : null);

    private static readonly Setting<int> MaxRequestBytes = SettingKind.Integer(
        "http.api.max.request.bytes", Defaults.MaxRequestBytes, 1024, 64 << 20, "The largest HTTP request body.");

    private static readonly Setting<int> MaxConcurrentRequests = SettingKind.Integer(
        "http.api.max.concurrent.requests", Defaults.MaxConcurrentRequests, 1, 1024,
        "The most HTTP API requests in progress, apart from long polls and live tails.");

    private static readonly Setting<int> MaxWaitingRequests = SettingKind.Integer(
        "http.api.max.waiting.requests", Defaults.MaxWaitingRequests, 1, 16_384,
        "The most long polls and live tails; lowered to fit the heap and file descriptors.");

    private static readonly Setting<int> MaxWaitingRequestsPerUser = SettingKind.Integer(
        "http.api.max.waiting.requests.per.user", Defaults.MaxWaitingRequestsPerUser, 1, 16_384,
        "The most of those for one user; at most 7/8 of the total.");

    private static readonly Setting<string> OidcClientId = SettingKind.Text(
        "http.oidc.client.id", "", "a client id, or empty",
        "Enables [single sign-on](console.md#single-sign-on) at `sasl.oauthbearer.expected.issuer`.");

    private static readonly Setting<string> OidcClientSecret = SettingKind.Text(
        "http.oidc.client.secret", "", "a secret, or empty", "The secret of that client, if it has one.");

    private static readonly Setting<string> OidcScope = new(
        "http.oidc.scope", "openid", "scopes separated by spaces or commas", "The scopes that the console requests.",
        text => text.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } scopes
            ? string.Join(' ', scopes)
            : null);

    private static readonly Setting<string> OidcAudience = SettingKind.Text(
        "http.oidc.audience", "", "an audience, or empty", "The `audience` parameter, for providers that need one.");

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        Enable, AllowedHosts, MaxRequestBytes, MaxConcurrentRequests, MaxWaitingRequests, MaxWaitingRequestsPerUser,
        RabbitMq, OidcClientId, OidcClientSecret, OidcScope, OidcAudience,
    ];

    public static HttpApiOptions Read(SettingValues values) => new()
    {
        AllowedHosts = values.Get(AllowedHosts) ?? "",
        MaxRequestBytes = values.Get(MaxRequestBytes),
        MaxConcurrentRequests = values.Get(MaxConcurrentRequests),
        MaxWaitingRequests = values.Get(MaxWaitingRequests),
        MaxWaitingRequestsPerUser = values.Get(MaxWaitingRequestsPerUser),
        ServesRabbitMq = values.Get(RabbitMq),
        Oidc = Text(values, OidcClientId) is not { } clientId ? null : new OidcOptions
        {
            ClientId = clientId,
            ClientSecret = Text(values, OidcClientSecret),
            Scope = values.Get(OidcScope)!,
            Audience = Text(values, OidcAudience),
        },
    };

    /// <summary>Single sign-on yields tokens, so the API must accept them.</summary>
    public static void Check(BrokerOptions options, List<string> errors)
    {
        SecurityOptions security = options.Security;
        if (options.HttpApi.Oidc is null)
            return;

        if (!SecuritySettings.IsWebUrl(security.Tokens?.Issuer))
            errors.Add($"{OidcClientId.Key}: set {SecuritySettings.Issuer.Key} to the identity provider's URL.");
        if (security.RequiresAuthentication
            && !security.Listeners.Values.Any(listener => listener.Mechanisms.Contains("OAUTHBEARER")))
        {
            errors.Add($"{OidcClientId.Key}: no listener accepts tokens; add OAUTHBEARER to sasl.enabled.mechanisms.");
        }
    }

    public static string[] Split(string hosts) =>
        hosts.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string? Text(SettingValues values, Setting<string> setting) =>
        values.Get(setting) is { Length: > 0 } text ? text : null;

    private static bool IsHost(string host) => host == "*" || Uri.CheckHostName(host) != UriHostNameType.Unknown;
}
