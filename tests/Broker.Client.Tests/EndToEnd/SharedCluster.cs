using Broker.Testing;
using Xunit;

[assembly: AssemblyFixture(typeof(Broker.Client.Tests.EndToEnd.SharedCluster))]

namespace Broker.Client.Tests.EndToEnd;

/// <summary>Three real brokers in three racks, shared by the tests that inject no broker faults.</summary>
public sealed class SharedCluster : IAsyncDisposable
{
    private readonly Lazy<Task<TestCluster>> _cluster = new(() => TestCluster.StartAsync(new TestClusterOptions
    {
        Settings = { ["replica.selector"] = "rack" },
        BrokerSettings = id => new Dictionary<string, string> { ["broker.rack"] = $"rack-{id}" },
    }));

    public Task<TestCluster> GetAsync() => _cluster.Value;

    public async ValueTask DisposeAsync()
    {
        if (_cluster.IsValueCreated)
            await (await _cluster.Value).DisposeAsync();
    }
}
