using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Client.Security;

namespace Broker.Workflows;

/// <summary>Finds the schema registry on first use: by option, variable, profile, or by asking the cluster.</summary>
internal sealed class RegistryConnection(
    string? urls, ConnectionProfile? profile, ClientOptions kafka, BrokerClient client) : IDisposable
{
    public const string Variable = "BROKER_SCHEMA_REGISTRY";

    private SchemaRegistryClient? _registry;

    /// <summary>True for a command's second cluster, to which the environment variable does not apply.</summary>
    public bool IgnoresVariable { get; init; }

    /// <summary>Whether it is the cluster's own registry, and has authenticated the same user as the brokers.</summary>
    public bool SharesLogin { get; private set; }

    private string? NamedUrls =>
        new[] { urls, IgnoresVariable ? null : Environment.GetEnvironmentVariable(Variable), profile?.RegistryUrls }
            .FirstOrDefault(each => !string.IsNullOrEmpty(each));

    /// <summary>The registry at these URLs, with only the credentials that the profile has for a registry.</summary>
    public static SchemaRegistryOptions OptionsOf(string urls, ConnectionProfile? profile) =>
        Secure([.. urls.Split(',', StringSplitOptions.TrimEntries).Select(Parse)], profile);

    public async Task<ISchemaRegistryClient> GetAsync(CancellationToken token) =>
        _registry ??= new SchemaRegistryClient(await FindAsync(token));

    public async Task<bool> ExistsAsync(CancellationToken token) =>
        NamedUrls is not null || (await client.Admin.FindSchemaRegistriesAsync(token)).Count > 0;

    public void Dispose() => _registry?.Dispose();

    // The error does not quote the URL, which may hold a password.
    private static Uri Parse(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && parsed.Scheme is "http" or "https"
            ? parsed
            : throw new UsageException("write a schema registry's address as http://host:port or https://host:port");

    private static SchemaRegistryOptions Secure(IReadOnlyList<Uri> urls, ConnectionProfile? profile)
    {
        string[]? user = profile?.Get("basic.auth.user.info", "schema.registry.basic.auth.user.info")?.Split(':', 2);
        string? bearer = profile?.Get("bearer.auth.token", "schema.registry.bearer.auth.token");
        return new SchemaRegistryOptions
        {
            Urls = urls,
            RetryTimeout = TimeSpan.FromSeconds(15),
            Username = user?[0],
            Password = user is null ? null : user.ElementAtOrDefault(1)
                ?? throw new UsageException("write basic.auth.user.info as USER:PASSWORD"),
            TokenProvider = bearer is null ? null : _ => Task.FromResult(bearer),
            Tls = profile?.RegistryTls(),
        };
    }

    private async Task<SchemaRegistryOptions> FindAsync(CancellationToken token)
    {
        string? named = NamedUrls;
        SchemaRegistryOptions options = named is null
            ? Secure(await client.Admin.FindSchemaRegistriesAsync(token), profile)
            : OptionsOf(named, profile);
        if (options.Urls.Count == 0)
        {
            throw new IOException(
                "no broker serves a schema registry; set schema.registry.bind on a broker, or pass --schema-registry");
        }

        // Kafka credentials go to another server, or over a network unencrypted, only if the profile says so.
        bool inherits = profile?.Get("basic.auth.credentials.source") == "SASL_INHERIT"
            || (named is null && options.Urls.All(url => url.Scheme == "https" || url.IsLoopback));
        SaslOptions? sasl = inherits && options is { Username: null, TokenProvider: null } ? kafka.Sasl : null;
        SharesLogin = named is null && options is { Username: null, TokenProvider: null } && sasl == kafka.Sasl;
        return options with { Tls = options.Tls ?? kafka.Tls, Sasl = sasl };
    }
}
