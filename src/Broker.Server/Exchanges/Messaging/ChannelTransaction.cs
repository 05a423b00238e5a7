using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// A channel's publishes and outcomes since its last commit. Those in replicated queues and topics commit atomically,
/// and those in transient queues follow. Not thread-safe.
/// </summary>
internal sealed class ChannelTransaction(MessageConnection connection, ChannelPublisher publisher)
{
    private const int MaxBytes = 64 << 20;

    private readonly Lease _memory = connection.Client.State.NewPart();
    private List<PendingMessage> _messages = [];
    private List<(HeldDelivery Held, Settlement Outcome)> _outcomes = [];

    public void Publish(PendingMessage message)
    {
        long limit = Math.Min(MaxBytes, _memory.BudgetCapacity / 4);
        ReplyException.ThrowIfInvalid(_memory.Bytes > limit || !_memory.TryTake(message.Size)
            ? $"the transaction exceeds {limit} bytes or the broker's free memory; commit more often"
            : null);
        _messages.Add(message);
    }

    public void Settle(HeldDelivery held, Settlement outcome) => _outcomes.Add((held, outcome));

    /// <summary>Returns the deliveries that are unacknowledged again.</summary>
    public List<HeldDelivery> RollBack()
    {
        List<HeldDelivery> undone = _outcomes.ConvertAll(each => each.Held);
        (_messages, _outcomes) = ([], []);
        _memory.Set(0);
        return undone;
    }

    public async Task CommitAsync()
    {
        // As in RabbitMQ, the bindings at the commit apply.
        await connection.RefreshAsync();
        List<(PendingMessage Message, RouteTarget[] Targets)> routed =
            _messages.ConvertAll(each => (each, publisher.Route(each)));
        var work = new LocalTransaction(connection.Authorized, publisher.Writer.Session) { IncludesRejections = true };
        Dictionary<TopicId, Destination> written = [];
        foreach ((PendingMessage message, RouteTarget[] targets) in routed)
        {
            foreach ((int index, RouteTarget each) in targets.Where(each => !IsInMemory(each)).Index())
            {
                if (!written.TryGetValue(each.Id, out Destination? target))
                    written[each.Id] = target = Destination.Of(each);
                int size = index == 0 ? PendingMessage.CopyCost : message.Size;
                work.Publish(publisher.Writer, target, message.RecordFor(target), size);
            }
        }

        List<(HeldDelivery Held, Settlement Outcome)> outcomes = _outcomes;
        (_messages, _outcomes) = ([], []);
        outcomes.ForEach(each => each.Held.Consumer.Apply(each.Held.Delivery, each.Outcome, work));
        RouteError? error = await work.CommitAsync();
        outcomes.ForEach(each => each.Held.Consumer.OnSettled());
        _memory.Set(0);
        if (error is not null)
        {
            throw error.MayHaveSucceeded
                ? new ReplyException(ReplyCode.InternalError, $"the commit's outcome is unknown: {error.Message}")
                : new ReplyException(ReplyCode.PreconditionFailed, $"the transaction was rolled back: {error.Message}");
        }

        foreach ((PendingMessage message, RouteTarget[] targets) in routed)
            publisher.Send(message, Array.FindAll(targets, IsInMemory), targets.Count(each => !IsInMemory(each)));
        await publisher.WhenEmpty().WithinAsync(connection.Client.Caller.Timeout, connection.Client.Time, default);
        ReplyException.ThrowIfInvalid(routed.Exists(each => each.Message is { IsRefused: true } or { CopiesLeft: > 0 })
            ? "partial tx completion: a transient queue is full, unavailable or deleted"
            : null);
        if (work.SendCount + outcomes.Count > 1)
            await Waiting.AllAsync(written.Values.Where(each => each.Kind.OwnsRecords).Select(AwaitMarkerAsync));
    }

    private static bool IsInMemory(RouteTarget target) => target.Topic is null;

    /// <summary>Markers follow the commit, and the client expects to get its messages at once.</summary>
    private async Task AwaitMarkerAsync(Destination queue) => await Waiting.FirstAsync(Serial.Outside(
        () => connection.Flow.Queues.CountAsync(connection.Authorized.Caller, queue, awaitsPending: true)));
}
