using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// Two durable AMQP subscriptions: one with a selector, attached at the leader, and a shared one, attached at a
/// follower. Each round leaves them a message that was published while they were detached.
/// </summary>
internal sealed class SubscriptionUse(AmqpListeners listeners) : IFeatureUse
{
    private const string Topic = "events";
    private const string Container = "app";
    private const ulong SelectorFilter = 0x0000468C00000004;
    private const uint Durable = 2;

    public Task CreateAsync(Round round) => round.CreateTopicAsync(Topic);

    public async Task RunAsync(Round round)
    {
        Map selector = new() { [new Symbol("selector")] = new DescribedValue(SelectorFilter, "kind <> 'filtered'") };
        ReceiverLink selective = await AttachAsync(round.Leader, "selective", new() { FilterSet = selector });
        ReceiverLink shared = await AttachAsync(round.Follower, "shared", new() { Capabilities = ["shared"] });
        await PublishAsync(round, "filtered", "live");

        string[] matching = [.. round.Previous("stored"), round.Own("live")];
        await Task.WhenAll(
            ReceiveAndDetachAsync(round, selective, matching),
            ReceiveAndDetachAsync(round, shared, [.. matching, round.Own("filtered")]));
        await PublishAsync(round, "stored");
    }

    private static async Task ReceiveAndDetachAsync(Round round, ReceiverLink link, string[] expected)
    {
        for (List<string> missing = [.. expected]; missing.Count > 0;)
        {
            Message? message = await link.ReceiveAsync(Round.Limit);
            Assert.True(message is not null, $"'{link.Name}' did not receive {string.Join(", ", missing)}");
            Assert.True(missing.Remove((string)message.Body), $"'{link.Name}' received the extra '{message.Body}'");
            link.Accept(message);
        }

        await round.UntilAsync($"the acknowledgements of '{link.Name}'", async () =>
            await round.Client.Queues.ListOffsetsAsync($"amqp.{Container}|{link.Name}", round.Token)
                is [{ Backlog: 0 }]);

        // Closing the link itself would delete the subscription.
        await link.Session.Connection.CloseAsync(Round.Limit, null);
    }

    private async Task<ReceiverLink> AttachAsync(int broker, string name, Source source)
    {
        (source.Address, source.Durable) = (Topic, Durable);
        TaskCompletionSource attached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ReceiverLink link = new(await OpenAsync(broker), name, source, (_, _) => attached.TrySetResult());

        // A new subscription starts when the broker confirms the attach.
        await attached.Task.WaitAsync(Round.Limit);
        return link;
    }

    private async Task PublishAsync(Round round, params string[] kinds)
    {
        Session session = await OpenAsync(round.Follower);
        SenderLink sender = new(session, "publisher", Topic);
        foreach (string kind in kinds)
        {
            Message message = new(round.Own(kind)) { ApplicationProperties = new() { ["kind"] = kind } };
            await sender.SendAsync(message, Round.Limit);
        }

        await session.Connection.CloseAsync(Round.Limit, null);
    }

    private async Task<Session> OpenAsync(int broker)
    {
        ConnectionFactory factory = new() { AMQP = { ContainerId = Container } };
        return new(await factory.CreateAsync(new Address(listeners.UrlOf(broker))));
    }
}
