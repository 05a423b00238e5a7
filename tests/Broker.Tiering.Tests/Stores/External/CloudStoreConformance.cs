using System.Net;
using System.Net.Sockets;
using Broker.Server.Configuration;
using Broker.Tiering.Stores;
using Xunit;

namespace Broker.Tiering.Tests.Stores.External;

/// <summary>What a store that is reached over HTTP must do besides.</summary>
public abstract class CloudStoreConformance : StoreConformance
{
    protected const string WrongSecret = "d3JvbmdzZWNyZXQ=";

    [Fact]
    public async Task Wrong_credentials_are_denied_and_not_quoted()
    {
        using IObjectStore store = ObjectStores.OpenPlain(WithWrongSecret(OptionsFor("p")));
        foreach (StoreResult result in await CallAllAsync(store))
        {
            Assert.Equal(StoreStatus.Denied, result.Status);
            Assert.Matches(@"^cannot \w+ \S+: HTTP 403( \w+)?: [\w ,.]+$", result.Error);
            Assert.DoesNotContain(WrongSecret, result.Error);
        }
    }

    [Fact]
    public async Task A_missing_bucket_is_not_mistaken_for_a_missing_object()
    {
        RemoteStorageOptions options = OptionsFor("p");
        using IObjectStore store = ObjectStores.OpenPlain(options with { Url = options.Url!.Replace("://", "://no") });
        Assert.All(await CallAllAsync(store), result => Assert.Equal(StoreStatus.Denied, result.Status));
    }

    [Fact]
    public async Task A_closed_port_is_unavailable_and_a_silent_one_times_out()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        RemoteStorageOptions options = At(OptionsFor("p"), $"http://{socket.LocalEndPoint}");
        using IObjectStore plain = ObjectStores.OpenPlain(options);
        Assert.All(await CallAllAsync(plain), result => Assert.Equal(StoreStatus.Unavailable, result.Status));

        socket.Listen();
        using IObjectStore store = ObjectStores.Open(
            options with { RequestTimeout = TimeSpan.FromMilliseconds(100) }, TimeProvider.System, new Random(1));
        Assert.All(await CallAllAsync(store), result => Assert.Equal(StoreStatus.TimedOut, result.Status));
    }

    // With retries, as in a broker: a server may refuse concurrent conditional writes.
    private protected override IObjectStore Open(string prefix) => ObjectStores.Open(
        OptionsFor(prefix) with { RequestTimeout = TimeSpan.FromMinutes(2) }, TimeProvider.System, new Random(1));

    private protected abstract RemoteStorageOptions OptionsFor(string prefix);

    private protected abstract RemoteStorageOptions WithWrongSecret(RemoteStorageOptions options);

    private protected abstract RemoteStorageOptions At(RemoteStorageOptions options, string endpoint);

    private static Task<StoreResult[]> CallAllAsync(IObjectStore store)
    {
        return Task.WhenAll(
            store.PutAsync("k", Bytes(1), Token),
            store.DeleteAsync("k", Token),
            OutcomeOf(store.GetAsync("k", Token)),
            OutcomeOf(store.ListAsync("", null, Token)));

        static async Task<StoreResult> OutcomeOf<T>(Task<StoreResult<T>> call) => (await call).Outcome;
    }
}
