using Broker.Client;
using Broker.Client.Health;
using Broker.Testing;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Tests.Stores;

/// <summary>Whole brokers with a directory store.</summary>
[Trait("Tier", "Default")]
public sealed class StoreHealthTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("store-health-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private TestClusterOptions Options => new()
    {
        Brokers = 1,
        Settings = { ["remote.storage.url"] = new Uri(_folder).AbsoluteUri },
    };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_broker_starts_during_an_outage_and_reports_it_until_it_ends()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(Options, Token);
        await cluster[1].KillAsync();
        using (cluster.RemoteStorage.Fail())
        {
            await cluster[1].RestartAsync(Token);
            await cluster.CreateTopicAsync("local", 1, Token);
            await UntilAsync(cluster, warnings => warnings.Any(
                each => each.Condition == "remote_storage_unavailable" && $"{each}".Contains("injected error")));
        }

        await UntilAsync(cluster, warnings => warnings.All(each => each.Condition != "remote_storage_unavailable"));
    }

    [Fact]
    public async Task A_second_cluster_reports_the_owner()
    {
        await using TestCluster owner = await TestCluster.StartAsync(Options, Token);
        await ClaimingCluster.UntilAsync(() => File.Exists(Path.Combine(_folder, OwnerObjects.KeyOf(1))));
        await using TestCluster second = await TestCluster.StartAsync(Options, Token);

        string cause = $"belongs to cluster {owner[1].Node.Cluster!.Image.ClusterId}";
        await UntilAsync(second, warnings => warnings.Any(
            each => each.Condition == "remote_storage_not_owned" && $"{each}".Contains(cause)));
    }

    private static async Task UntilAsync(TestCluster cluster, Func<IEnumerable<HealthProblem>, bool> condition)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        while (!condition((await ClusterHealthCheck.RunAsync(client, Token)).Warnings))
        {
            Assert.False(limit.IsCancellationRequested, "the condition never held");
            await Task.Delay(100, Token);
        }
    }
}
