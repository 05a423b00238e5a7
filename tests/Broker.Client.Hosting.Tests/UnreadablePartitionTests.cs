using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class UnreadablePartitionTests
{
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(300);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Health_reports_a_partition_while_its_leader_is_unreachable(bool isQueue)
    {
        await using Scenario test = await CreateAsync(partitions: 3, brokers: 3);
        Dictionary<string, string?> configs = new() { ["share.auto.offset.reset"] = "earliest" };
        if (isQueue)
            await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new Counter(test));
        builder.Services.AddHealthChecks().AddBroker(timeout: TimeSpan.FromSeconds(5));
        var broker = builder.Services.AddBroker(
            test.Cluster.ClientOptions with { RequestTimeout = Brief * 5, ConnectTimeout = Brief * 3 });
        _ = isQueue
            ? broker.AddQueueHandler<string, int, Counter>("in", "workers", _ => new() { StalledAfter = Brief })
            : broker.AddHandler<string, int, Counter>("in", "workers", _ => Quick(new() { StalledAfter = Brief }));
        IHost host = await test.StartHostAsync(builder);
        for (int partition = 0; partition < 3; partition++)
            await test.SendAsync(partition, 1, partition: partition);
        await Until(() => test.Handled.Count == 3);
        await UntilHealth(host, null);

        TestBroker leader = await test.Cluster.WaitForLeaderAsync("in", 0, Token);
        using (leader.PartitionClients())
            await UntilHealth(host, "could not be read");

        await UntilHealth(host, null);
    }

    private sealed class Counter(Scenario test) : IRecordHandler<string, int>, IQueueHandler<string, int>
    {
        public Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token) => Count(record.Value);

        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token) => Count(record.Value);

        private Task Count(int value)
        {
            test.Handled.Enqueue(value);
            return Task.CompletedTask;
        }
    }
}
