using Broker.Client.Queues;
using Broker.Protocol;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class SoleConsumerTests(SharedCluster shared) : QueueTest(shared)
{
    private const string SingleActive = "share.single.active.consumer.enable";

    private static readonly QueueConsumerOptions Exclusive = new() { Exclusive = true };

    [Fact]
    public async Task The_single_active_consumer_gets_all_partitions_and_a_standby_follows_it()
    {
        await PrepareAsync(3, 30, $"{SingleActive}=true");
        await using var active = Join();
        await using var standby = Join();
        await UntilAssignedAsync(3, active, standby);
        var held = await NextAsync(active);
        Task<QueueRecord<string, int>> waiting = NextAsync(standby).AsTask();

        await AcceptAsync(active, 29);
        Assert.False(waiting.IsCompleted);
        await active.DisposeAsync();

        Assert.Equal((held.Value, 2), ((await waiting).Value, (await waiting).DeliveryCount));
    }

    [Fact]
    public async Task The_assignment_follows_the_config()
    {
        await PrepareAsync(2, 0, "share.heartbeat.interval.ms=500");
        await using var first = Join();
        await using var second = Join();
        await UntilAssignedAsync(1, first, second);

        foreach ((string value, int partitions) in new[] { ("true", 2), ("false", 1) })
        {
            Dictionary<string, string?> configs = new() { [SingleActive] = value };
            await Client.Queues.ConfigureAsync(Topic, configs, Token);
            await UntilAssignedAsync(partitions, first, second);
        }
    }

    [Fact]
    public async Task An_exclusive_consumer_keeps_others_out_and_reads_their_partitions()
    {
        await PrepareAsync(3, 30);
        await using var exclusive = Join(Exclusive);
        await AcceptAsync(exclusive, 1);
        await using var ordinary = Join();
        await using var rival = Join(Exclusive);

        Assert.Contains("has an exclusive consumer", await RefusalAsync(ordinary), StringComparison.Ordinal);
        Assert.Contains("has an exclusive consumer", await RefusalAsync(rival), StringComparison.Ordinal);
        await AcceptAsync(exclusive, 29);
    }

    [Fact]
    public async Task A_refused_exclusive_consumer_takes_no_partitions_and_can_try_again()
    {
        await PrepareAsync(2, 10);
        await using var ordinary = Join();
        await AcceptAsync(ordinary, 1);
        await using var exclusive = Join(Exclusive);

        Assert.Contains("has other consumers", await RefusalAsync(exclusive), StringComparison.Ordinal);
        await AcceptAsync(ordinary, 9);
        await ordinary.DisposeAsync();
        await WriteAsync(2, [42]);

        // The first read may still throw an earlier refusal.
        while (await Record.ExceptionAsync(async () => await NextAsync(exclusive)) is RequestException)
            Token.ThrowIfCancellationRequested();
        Assert.Equal(1, (await Client.Queues.ListOffsetsAsync(Topic, Token)).Sum(each => each.InFlight));
    }

    private async Task UntilAssignedAsync(int partitions, params IQueueConsumer<string, int>[] consumers)
    {
        while (consumers.Any(each => each.Assignment.Count != partitions))
            await Task.Delay(20, Token);
    }

    private async Task AcceptAsync(IQueueConsumer<string, int> consumer, int count)
    {
        await foreach (var record in consumer.ReadAsync(Token).Take(count))
            Assert.Equal(AckResult.Confirmed, await record.AcceptAsync(Token));
    }

    private async Task<string> RefusalAsync(IQueueConsumer<string, int> consumer)
    {
        var error = await Assert.ThrowsAsync<RequestException>(async () => await NextAsync(consumer));
        Assert.Equal(ErrorCode.GroupMaxSizeReached, error.Code);
        return error.Message;
    }
}
