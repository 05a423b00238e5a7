using System.Text.Json;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Metadata;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Replies;
using Broker.Simulation.Clients.Queues;

namespace Broker.Simulation.Worlds.Pairs;

/// <summary>Creates, writes, reads and removes a queue of each kind, as its users do.</summary>
internal sealed class Subjects(PairCalls calls)
{
    private const string Host = Subject.SharedHost;

    private static readonly Dictionary<string, JsonElement> DelayOfADay =
        new() { ["x-delay"] = RuleSteps.Json("86400000") };

    private int _subjects;

    // All ids have the same length, so that none is part of another.
    private int _lastMessage = 100_000;

    public int NextMessage() => ++_lastMessage;

    public async Task<Subject> CreateAsync(Column column)
    {
        string stem = $"q{++_subjects}q";
        Subject queue = new(column, stem) { Id = $"{Host}.{stem}" };
        queue = await (column.Kind switch
        {
            QueueKind.Native => CreateNativeAsync(queue with { Letters = $"{queue.Id}.dlq" }),
            QueueKind.Declared => DeclareAsync(queue, isDurable: true),
            QueueKind.Temporary => OpenTemporaryAsync(queue),
            QueueKind.Delay => DeclareDelayedExchangeAsync(queue),
            QueueKind.Transient => DeclareAsync(queue, isDurable: false),
            QueueKind.DirectReply => ConsumeRepliesAsync(queue),
            QueueKind.DeadLetters => CreateNativeAsync(queue with { Id = $"{queue.Id}.dlq", Name = $"{stem}.dlq" }),
            QueueKind.Subscription => CreateTopicAsync(queue with
            {
                Id = $"amqp.{stem}",
                Name = $"amqp.{stem}",
                Host = VirtualHostDefinition.DefaultName,
                Topic = $"{stem}-topic",
                Letters = DeadLetterTopics.OfSubscription($"amqp.{stem}"),
            }),
            QueueKind.ShareGroup => CreateTopicAsync(queue with { Topic = $"{stem}-topic" }),
        });
        await calls.SettleAsync();

        // Only a native or declared queue is created with its share group.
        if (column.Kind is QueueKind.Temporary or QueueKind.DeadLetters || queue.Topic != queue.Id)
            await calls.ResetAsync(queue.Id, queue.Topic, 0);
        return queue;
    }

    public async Task WriteAsync(Subject queue)
    {
        int id = NextMessage();
        await (queue.Column.Kind switch
        {
            QueueKind.Native or QueueKind.Temporary or QueueKind.Subscription or QueueKind.ShareGroup =>
                calls.ProduceAsync(queue.Topic, id),
            QueueKind.Declared or QueueKind.Transient or QueueKind.DirectReply =>
                calls.PublishAsync(new("", queue.Name, queue.Host), id),
            QueueKind.Delay => calls.PublishAsync(new(queue.Exchange, "", queue.Host, DelayOfADay), id),
            QueueKind.DeadLetters => FailAsync($"{Host}.{queue.Stem}", id),
        });
        queue.Messages.Add(id);
    }

    public async Task<int[]> ReadAsync(Subject queue) => queue.Requester is { } channel
        ? [.. channel.Delivered]
        : [.. (await PeekAsync(queue)).Select(IdOf)];

    public Task<List<PeekedJob>> PeekAsync(Subject queue) =>
        calls.PeekAsync(queue.Id, queue.Topic == queue.Id ? null : queue.Topic);

    public static int IdOf(PeekedJob job) => QueuedMessage.Parse(job.Value, "").Id;

    /// <summary>Keeps the cluster small. It does not check its requests, because the operations have.</summary>
    public async Task RemoveAsync(Subject queue)
    {
        foreach (SimulatedChannel channel in new[] { queue.Requester, queue.Consumer }.OfType<SimulatedChannel>())
            await channel.DisposeAsync();
        foreach (string name in calls.Image.Topics.Keys.Where(IsOwn).Order(StringComparer.Ordinal).ToArray())
            await Trial.TryAsync(() => calls.DeleteTopicAsync(name));

        bool IsOwn(string topic) => topic == queue.Id || topic.Contains(queue.Stem, StringComparison.Ordinal);
    }

    private async Task<Subject> CreateNativeAsync(Subject queue)
    {
        await calls.RunAsync(QueueOperations.Create, new($"{Host}.{queue.Stem}", Partitions: 1));
        return queue;
    }

    private async Task<Subject> DeclareAsync(Subject queue, bool isDurable)
    {
        await DeclareRouteAsync(queue, new(queue.Exchange, "fanout", Host));
        QueueDefinition definition = new(
            queue.Name, Host, isDurable, AutoDelete: !isDurable,
            new Dictionary<string, JsonElement> { ["x-dead-letter-exchange"] = RuleSteps.Json(queue.Exchange) });
        await calls.RunAsync(ExchangeOperations.DeclareQueue, new(definition));
        return queue with { Definition = definition, Letters = $"{Host}.{queue.Sink}" };
    }

    private async Task<Subject> OpenTemporaryAsync(Subject queue)
    {
        string name = (await calls.RunAsync(ReplyOperations.Open, new(new Guid(_subjects, 0, 0, new byte[8])))).Name;
        return queue with { Id = name, Name = name, Host = VirtualHostDefinition.DefaultName };
    }

    private async Task<Subject> DeclareDelayedExchangeAsync(Subject queue)
    {
        Dictionary<string, JsonElement> arguments = new() { ["x-delayed-type"] = RuleSteps.Json("fanout") };
        await DeclareRouteAsync(queue, new(queue.Exchange, RuleView.DelayedType, Host, Arguments: arguments));
        return queue with { Id = $"{Host}.{queue.Exchange}.delayed", Name = $"amq.delayed.{queue.Exchange}" };
    }

    private async Task DeclareRouteAsync(Subject queue, ExchangeDefinition exchange)
    {
        await calls.RunAsync(ExchangeOperations.DeclareQueue, new(new(queue.Sink, Host)));
        await calls.RunAsync(ExchangeOperations.Declare, new(exchange));
        await calls.RunAsync(ExchangeOperations.Bind, new(new(exchange.Name, queue.Sink, VirtualHost: Host)));
    }

    private async Task<Subject> ConsumeRepliesAsync(Subject queue)
    {
        await calls.RunAsync(ExchangeOperations.DeclareQueue, new(new(queue.Sink, Host)));
        var channel = (SimulatedChannel)await calls.OpenChannelAsync(Host);
        string address = await channel.ConsumeRepliesAsync(queue.Sink);
        return queue with { Id = address, Name = address, Requester = channel };
    }

    private async Task<Subject> CreateTopicAsync(Subject queue)
    {
        await calls.CreateTopicAsync(queue.Topic);
        return queue;
    }

    private async Task FailAsync(string source, int id)
    {
        await calls.ProduceAsync(source, id);
        await calls.WorkAsync(source, source, Traffic.Reject);
    }
}
