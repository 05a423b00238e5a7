using Broker.Model;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <param name="Bind">Null if the REST API is not served.</param>
/// <param name="AdvertisedUrl">Null to derive it from the bound address.</param>
internal sealed record SchemaRegistryOptions(
    HostAndPort? Bind = null, Uri? AdvertisedUrl = null, long MaxBytes = 256 << 20);

/// <summary>The settings of the schema registry.</summary>
internal static class SchemaRegistrySettings
{
    /// <summary>Its name in audit lines and metrics.</summary>
    public const string Listener = "schema-registry";

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<SchemaRegistryOptions> Section =
        new(Table, o => o.SchemaRegistry, (o, v) => o with { SchemaRegistry = v });

    public static readonly Setting<HostAndPort?> Bind = SettingKind.Address(
        "schema.registry.bind", "", "The address of the [schema registry](schemas.md)'s REST API; empty: disabled.")
        .Declare(Section, (o, v) => o with { Bind = v }, Local);

    public static readonly Setting<long> MaxBytes = SettingKind.Long(
        "schema.registry.max.bytes", new SchemaRegistryOptions().MaxBytes, 1024, long.MaxValue,
        "The memory for schemas and versions at which registrations are refused; at most a third of the heap.")
        .Declare(Section, (o, v) => o with { MaxBytes = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<string> AdvertisedUrl = new Setting<string>(
        "schema.registry.advertised.url", "", "a URL such as https://host:8081, or empty",
        "The registry URL that this broker reports to clients; empty: the bound port on the broker's host.",
        text => text.Length == 0 || ParseUrl(text) is not null ? text : null)
        .Declare(Section, (o, v) => o with { AdvertisedUrl = ParseUrl(v) }, Local);

    public static long MaxBytesOf(BrokerOptions options) =>
        Math.Min(options.SchemaRegistry.MaxBytes, HeapShare.Schemas.BytesOf(options.Resources));

    /// <param name="port">The bound one, which the system may have chosen.</param>
    public static Uri UrlOf(BrokerOptions options, int port)
    {
        string host = options.SchemaRegistry.Bind!.Value.Host;
        return options.SchemaRegistry.AdvertisedUrl ?? new UriBuilder(
            options.Security.Http is null ? "http" : "https",
            AddressDefaults.IsWildcard(host) ? options.Listeners[0].Advertised.Host : host,
            port).Uri;
    }

    public static void Check(BrokerOptions options, SettingErrors errors)
    {
        if (options.SchemaRegistry.Bind is { Port: not 0 } bind
            && (bind == options.PeerBind || bind == options.HttpBind || bind == options.Amqp.Bind
                || options.Listeners.Any(listener => listener.Bind == bind)))
        {
            errors.Add(Bind.Key, $"another listener also binds {bind}; use a different port.");
        }
    }

    // Any client may ask for the URL, so it must not carry credentials.
    private static Uri? ParseUrl(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : null;
}
