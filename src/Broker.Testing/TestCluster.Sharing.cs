using Broker.Client;

namespace Broker.Testing;

// Sharing a cluster between tests.
public sealed partial class TestCluster
{
    /// <summary>Gives a test names and a virtual host that no other test uses, so that both can run at once.</summary>
    public async Task<TestScope> CreateScopeAsync(CancellationToken token = default)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        TestScope scope = new(this, $"test-{Random.Shared.NextInt64():x16}");
        BrokerClient client = BrokerClient.Create(ClientOptions);
        await using (client.ConfigureAwait(false))
            await client.Exchanges.DeclareVirtualHostAsync(scope.VirtualHost, token: token).ConfigureAwait(false);
        return scope;
    }

    /// <summary>
    /// Heals the cluster, and deletes all topics, queues, groups, exchanges, policies and virtual hosts, so that the
    /// next test can use the same names. It first removes their protections, and group members whose client is gone.
    /// Users, ACLs, quotas, schemas, broker configs and the advanced time stay.
    /// </summary>
    /// <exception cref="TimeoutException">Something is still in use, such as a group with members.</exception>
    public async Task ResetAsync(CancellationToken token = default)
    {
        await HealAsync(token).ConfigureAwait(false);
        BrokerClient client = BrokerClient.Create(ClientOptions);
        await using (client.ConfigureAwait(false))
        {
            await UntilAsync("the reset", new Cleanup(this, client, null).RunAsync, token).ConfigureAwait(false);
            long index = NewestImage!.Index;
            await WaitAsync(
                () => Connected.All(broker => broker.Node.Cluster?.Image.Index >= index),
                "all brokers to apply the reset", token).ConfigureAwait(false);
        }
    }

    // An exception here would hide the test's own, and no other test uses the scope's names.
    internal async Task CleanUpAsync(TestScope scope)
    {
        if (_disposed || Connected.Count() <= _brokers.Count / 2)
            return;
        using CancellationTokenSource limit = new(Options.Timeout);
        BrokerClient client = BrokerClient.Create(ClientOptions);
        await using (client.ConfigureAwait(false))
        {
            Task cleanup = new Cleanup(this, client, scope).RunAsync(limit.Token);
            await cleanup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
