using Broker.Client;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class OverflowOverrideTests(ApiCluster cluster)
{
    private const string Config = "broker.backlog.overflow";
    private const string Queue = "overridden";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_interface_returns_a_declared_queue_to_the_overflow_of_its_arguments()
    {
        await cluster.Api.OkAsync("POST declared-queues", $"{{'name':'{Queue}','arguments':{{'x-max-length':5}}}}");
        Func<Task>[] deletions =
        [
            () => cluster.Api.OkAsync($"PATCH queues/{Queue}", $"{{'configs':{{'{Config}':null}}}}"),
            () => cluster.Sdk.Queues.ConfigureAsync(Queue, new Dictionary<string, string?> { [Config] = null }, Token),
            () => cluster.Sdk.Admin.AlterTopicConfigsAsync(Queue, new Dictionary<string, string?>(), [Config], Token),
        ];
        foreach (Func<Task> delete in deletions)
        {
            await cluster.Api.OkAsync($"PATCH queues/{Queue}", "{'overflow':'reject'}");
            Assert.Equal("reject", await OverflowAsync());
            await delete();
            Assert.Equal("drop-oldest", await OverflowAsync());
        }

        await cluster.Api.OkAsync($"DELETE declared-queues/{Queue}");

        async Task<string?> OverflowAsync() =>
            (await cluster.Sdk.Queues.DescribeUsageAsync(Queue, Token))!.Policies!.Overflow;
    }
}
