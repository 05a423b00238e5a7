namespace Broker.Testing;

/// <summary>
/// Names of its own for one of the tests that run in parallel on a cluster. Disposal deletes the topics, queues and
/// groups with these names, and the virtual host. Thread-safe.
/// </summary>
public sealed class TestScope : IAsyncDisposable
{
    private readonly TestCluster _cluster;

    internal TestScope(TestCluster cluster, string virtualHost) => (_cluster, VirtualHost) = (cluster, virtualHost);

    /// <summary>The scope's virtual host, in which AMQP 0-9-1 clients can use any name.</summary>
    public string VirtualHost { get; }

    /// <summary>The start of the scope's names, including the topics of the queues in its virtual host.</summary>
    public string Prefix => $"{VirtualHost}.";

    /// <summary>The scope's name for a topic, queue, group or transactional id.</summary>
    public string Name(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Prefix + name;
    }

    /// <summary>The <see cref="TestBroker.AmqpUrl"/> of a broker, with the scope's virtual host.</summary>
    /// <exception cref="InvalidOperationException">The broker does not serve AMQP.</exception>
    public Uri AmqpUrl(int broker = 1) => new(_cluster[broker].AmqpUrl, VirtualHost);

    /// <summary>Stop the scope's clients first. What is still in use, such as a group with members, stays.</summary>
    public ValueTask DisposeAsync() => new(_cluster.CleanUpAsync(this));
}
