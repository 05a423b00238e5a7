namespace Broker.Server.Configuration;

/// <summary>The settings of the HTTP API.</summary>
internal static class HttpApiSettings
{
    public static readonly Setting<bool> Enable = SettingKind.Flag(
        "http.api.enable", false, "Serve the [HTTP API](http-api.md) and the web console at `http.bind`.");

    private static readonly HttpApiOptions Defaults = new();

    private static readonly Setting<string> AllowedHosts = new(
        "http.api.allowed.hosts", "", "comma-separated host names or addresses without ports, *, or empty",
        "Host headers to accept besides localhost and the broker's own names and addresses.",
        text => Split(text).All(IsHost) ? text : null);

    private static readonly Setting<int> MaxRequestBytes = SettingKind.Integer(
        "http.api.max.request.bytes", Defaults.MaxRequestBytes, 1024, 64 << 20, "The largest HTTP request body.");

    private static readonly Setting<int> MaxConcurrentRequests = SettingKind.Integer(
        "http.api.max.concurrent.requests", Defaults.MaxConcurrentRequests, 1, 1024,
        "The most HTTP API requests in progress, including long polls and live tails.");

    public static IReadOnlyList<SettingDefinition> All { get; } =
        [Enable, AllowedHosts, MaxRequestBytes, MaxConcurrentRequests];

    public static HttpApiOptions Read(SettingValues values) => new()
    {
        AllowedHosts = values.Get(AllowedHosts) ?? "",
        MaxRequestBytes = values.Get(MaxRequestBytes),
        MaxConcurrentRequests = values.Get(MaxConcurrentRequests),
    };

    public static string[] Split(string hosts) =>
        hosts.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static bool IsHost(string host) => host == "*" || Uri.CheckHostName(host) != UriHostNameType.Unknown;
}
