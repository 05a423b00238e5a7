using Broker.Server.Configuration;
using Broker.Tiering.Stores.External;

namespace Broker.Tiering.Stores;

/// <summary>Opens the store that <c>remote.storage.url</c> names. Opening contacts nothing.</summary>
internal static class ObjectStores
{
    /// <summary>A store with timeouts and retries, which does not check who owns the prefix.</summary>
    /// <exception cref="ConfigurationException">No store is configured, or its settings are invalid.</exception>
    public static IObjectStore Open(RemoteStorageOptions options, TimeProvider time, Random random) =>
        new ResilientStore(OpenPlain(options), options, time, random);

    /// <inheritdoc cref="Open(RemoteStorageOptions, TimeProvider, Random)"/>
    /// <param name="url">Another prefix than the configured one, reached with the same credentials.</param>
    public static IObjectStore Open(BrokerOptions options, TimeProvider time, Random random, string? url = null) =>
        Open(options.RemoteStorage with { Url = url ?? options.RemoteStorage.Url }, time, random);

    /// <summary>For a long command, which outlasts five minutes of outage and follows the origin of a copy.</summary>
    /// <param name="url">Null for the configured prefix.</param>
    /// <param name="retrying">Gets the errors that are being retried. Any thread.</param>
    public static IObjectStore OpenForCommand(
        BrokerOptions options, TimeProvider time, Random random, string? url, Action<string> retrying)
    {
        int seed = random.Next();
        return new OriginStore(OpenAt(url ?? options.RemoteStorage.Url), OpenAt);

        IObjectStore OpenAt(string? at) => new ResilientStore(
            OpenPlain(options.RemoteStorage with { Url = at }), options.RemoteStorage, time, new Random(seed))
        {
            OutageTimeout = TimeSpan.FromMinutes(5),
            Retrying = retrying,
        };
    }

    /// <summary>Null if no store is configured.</summary>
    public static string? UrlOf(BrokerOptions options) => options.RemoteStorage.Url;

    /// <summary>A store that makes one attempt per call, without a timeout.</summary>
    public static IObjectStore OpenPlain(RemoteStorageOptions options) => StoreLocation.Parse(options.Url) switch
    {
        { Kind: StoreKind.Directory } location => new DirectoryStore(location),
        { Kind: StoreKind.S3 } location => new S3Store(location, options),
        { Kind: StoreKind.Google } location when options is { AccessKey: { } id, SecretKey: { } secret } =>
            new S3Store(
                location,
                options with { Endpoint = options.Endpoint ?? GoogleConditions.Endpoint, Region = "auto" },
                new GoogleConditions(id, secret)),
        { Kind: StoreKind.Google } => throw new ConfigurationException([RemoteStorageSettings.GoogleNeedsKey]),
        { Kind: StoreKind.Azure } location => new AzureStore(location, options),
        _ => throw new ConfigurationException(
            [$"remote.storage.url: {(options.IsEnabled ? "invalid" : "not set")}; expected: {StoreLocation.Forms}."]),
    };
}
