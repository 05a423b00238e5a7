using Broker.Server.Configuration.Authentication;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>The settings of the HTTP API.</summary>
internal static class HttpApiSettings
{
    public static readonly SettingTable Table = new();

    private static readonly SettingSection<HttpApiOptions> Section =
        new(Table, o => o.HttpApi, (o, v) => o with { HttpApi = v });

    public static readonly Setting<bool> Enable = SettingKind.Flag(
        "http.api.enable", false, "Serve the [HTTP API](http-api.md) and the web console at `http.bind`.")
        .Declare(Table.Root, (o, v) => o with { ServesHttpApi = v }, Local);

    public static readonly Setting<bool> RabbitMq = SettingKind.Flag(
        "http.api.rabbitmq.enable", false,
        "With the HTTP API, also serve a part of [RabbitMQ's management API](rabbitmq-api.md).")
        .Declare(Section, (o, v) => o with { ServesRabbitMq = v }, Local);

    private static readonly HttpApiOptions Defaults = new();

    public static readonly Setting<string> AllowedHosts = new Setting<string>(
        "http.api.allowed.hosts", "", "comma-separated host names or addresses without ports, *, or empty",
        "Host headers to accept besides localhost and the broker's own names and addresses.",
        text => Split(text).All(IsHost) ? text : null)
        .Declare(Section, (o, v) => o with { AllowedHosts = v }, Local);

    public static readonly Setting<int> MaxRequestBytes = SettingKind.Integer(
        "http.api.max.request.bytes", Defaults.MaxRequestBytes, 1024, 64 << 20, "The largest HTTP request body.")
        .Declare(Section, (o, v) => o with { MaxRequestBytes = v }, Local);

    public static readonly Setting<int> MaxConcurrentRequests = SettingKind.Integer(
        "http.api.max.concurrent.requests", Defaults.MaxConcurrentRequests, 1, 1024,
        "The most HTTP API requests in progress, apart from long polls and live tails.")
        .Declare(Section, (o, v) => o with { MaxConcurrentRequests = v }, Local);

    public static readonly Setting<int> MaxWaitingRequests = SettingKind.Integer(
        "http.api.max.waiting.requests", Defaults.MaxWaitingRequests, 1, 16_384,
        "The most long polls and live tails; lowered to fit the heap and file descriptors.")
        .Declare(Section, (o, v) => o with { MaxWaitingRequests = v }, Local);

    public static readonly Setting<int> MaxWaitingRequestsPerUser = SettingKind.Integer(
        "http.api.max.waiting.requests.per.user", Defaults.MaxWaitingRequestsPerUser, 1, 16_384,
        "The most of those for one user; at most 7/8 of the total.")
        .Declare(Section, (o, v) => o with { MaxWaitingRequestsPerUser = v }, Local);

    public static readonly Setting<string> OidcClientId = SettingKind.Text(
        "http.oidc.client.id", "", "a client id, or empty",
        "Enables [single sign-on](console.md#single-sign-on) at `sasl.oauthbearer.expected.issuer`.")
        .Declare(Table, Local);

    public static readonly Setting<string> OidcClientSecret = SettingKind.Text(
        "http.oidc.client.secret", "", "a secret, or empty", "The secret of that client, if it has one.")
        .Declare(Table, Local);

    public static readonly Setting<string> OidcScope = new Setting<string>(
        "http.oidc.scope", "openid", "scopes separated by spaces or commas", "The scopes that the console requests.",
        text => text.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } scopes
            ? string.Join(' ', scopes)
            : null)
        .Declare(Table, Local);

    public static readonly Setting<string> OidcAudience = SettingKind.Text(
        "http.oidc.audience", "", "an audience, or empty", "The `audience` parameter, for providers that need one.")
        .Declare(Table, Local);

    public static OidcOptions? ReadOidc(SettingValues values) =>
        Text(values, OidcClientId) is not { } clientId ? null : new OidcOptions
        {
            ClientId = clientId,
            ClientSecret = Text(values, OidcClientSecret),
            Scope = values.Get(OidcScope)!,
            Audience = Text(values, OidcAudience),
        };

    /// <summary>Single sign-on yields tokens, so the API must accept them.</summary>
    public static void Check(BrokerOptions options, SettingErrors errors)
    {
        SecurityOptions security = options.Security;
        if (options.HttpApi.Oidc is null)
            return;

        if (!SecuritySettings.IsWebUrl(security.Tokens?.Issuer))
            errors.Add(OidcClientId.Key, $"set {SecuritySettings.Issuer.Key} to the identity provider's URL.");
        if (security.RequiresAuthentication
            && !security.Listeners.Values.Any(listener => listener.Mechanisms.Contains("OAUTHBEARER")))
        {
            errors.Add(OidcClientId.Key, "no listener accepts tokens; add OAUTHBEARER to sasl.enabled.mechanisms.");
        }
    }

    public static string[] Split(string hosts) =>
        hosts.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string? Text(SettingValues values, Setting<string> setting) =>
        values.Get(setting) is { Length: > 0 } text ? text : null;

    private static bool IsHost(string host) => host == "*" || Uri.CheckHostName(host) != UriHostNameType.Unknown;
}
