using Broker.Testing;

namespace Broker.SchemaRegistry.Tests.Support;

/// <summary>A broker that the tests of a class share. Each uses subjects and topics of its own.</summary>
public sealed class OneBroker : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    internal RestClient Rest { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(1, Samples.Token);
        Rest = new RestClient(Cluster[1].SchemaRegistryUrl);
    }

    public ValueTask DisposeAsync()
    {
        Rest.Dispose();
        return Cluster.DisposeAsync();
    }
}
