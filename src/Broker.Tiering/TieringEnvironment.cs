using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Tiering.Stores;

namespace Broker.Tiering;

/// <summary>Adds tiered storage and continuous backup to an embedded broker.</summary>
public static class TieringEnvironment
{
    /// <summary>Returns an environment whose broker uses the store at <c>remote.storage.url</c>, if set.</summary>
    public static BrokerEnvironment WithTiering(this BrokerEnvironment environment) =>
        environment.WithWrappedTiering(store => store);

    /// <summary>The same for tests, with faults that are injected below the timeouts and retries.</summary>
    /// <param name="opened">Receives each store, so that a test can close it after it has killed the broker.</param>
    internal static BrokerEnvironment WithFaultyTiering(
        this BrokerEnvironment environment, StoreFaults faults, TimeProvider time, Action<IDisposable> opened)
    {
        int seed = environment.Random.Next();
        return environment.WithWrappedTiering(store =>
        {
            opened(store);
            return new FaultyStore(store, faults, time, new Random(seed));
        });
    }

    /// <param name="open">Opens the store at a URL, in place of the real one.</param>
    internal static BrokerEnvironment WithTiering(
        this BrokerEnvironment environment, Func<string, IObjectStore> open) =>
        environment.WithStores((_, url) => open(url));

    /// <param name="wrap">Wraps each real store, below the timeouts and retries.</param>
    internal static BrokerEnvironment WithWrappedTiering(
        this BrokerEnvironment environment, Func<IObjectStore, IObjectStore> wrap) =>
        environment.WithStores((options, url) => wrap(ObjectStores.OpenPlain(options with { Url = url })));

    private static BrokerEnvironment WithStores(
        this BrokerEnvironment environment, Func<RemoteStorageOptions, string, IObjectStore> open) =>
        environment.WithExtension(ExtensionId.Tiering, context => context.Options.RemoteStorage.IsEnabled
            ? new TieringExtension(context, url => open(context.Options.RemoteStorage, url))
            : null);
}
