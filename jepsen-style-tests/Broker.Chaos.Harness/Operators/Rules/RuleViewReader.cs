using System.Text;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>Reads a virtual host's declarations, protections and messages.</summary>
internal sealed class RuleViewReader(RuleContext context)
{
    private const int MaxMessages = 1000;

    /// <summary>The queues whose <see cref="RuleView.Parked"/> messages are read too.</summary>
    public string[] ParkingQueues { get; init; } = [];

    /// <exception cref="RetryException">A queue has expired meanwhile, or has no leader yet.</exception>
    public Task<RuleView> ReadAsync() => ReadAsync(withMessages: true);

    /// <summary>A view whose queues show no messages.</summary>
    public Task<RuleView> ReadRulesAsync() => ReadAsync(withMessages: false);

    private async Task<RuleView> ReadAsync(bool withMessages)
    {
        (OperatorCalls calls, string host, DateTimeOffset began) = (context.Calls, context.Host, context.Now);
        TopologyDefinitions topology = await calls.RunAsync(ExchangeOperations.List, new(host));
        Protection[] protections =
        [
            .. from each in (await calls.RunAsync(ProtectionOperations.List, new())).Protections
               where each.Protection.Name.StartsWith($"{host}.", StringComparison.Ordinal)
               select each.Protection,
        ];
        List<QueueView> queues = [];
        foreach (QueueDefinition queue in topology.Queues)
        {
            bool isProtected = queue.Topic is { } topic && protections.Any(each => each.IsPrefix || each.Name == topic);
            queues.Add(new(queue, withMessages ? await ReadAsync(queue) : [], isProtected));
        }

        // A queue that expires during the reading would otherwise seem to exist without its messages.
        bool canExpire = queues.Exists(each => each.Rules.Limit(DisplayedRules.Expires) is not null);
        if (canExpire && (await calls.RunAsync(ExchangeOperations.List, new(host))).Queues.Count != queues.Count)
            throw new RetryException("a queue has expired");
        RuleView view = new(topology, [.. queues], protections, began, context.Now);
        foreach (string queue in withMessages ? ParkingQueues : [])
        {
            if (await ReadParkedAsync(queue) is { } parked)
                view.Parked[queue] = parked;
        }

        return view;
    }

    private async Task<List<QueuedMessage>> ReadAsync(QueueDefinition queue)
    {
        // A transient queue cannot be peeked. It has no delivery limit, so requeueing changes nothing.
        if (queue.Topic is null)
        {
            return await context.Transport.TakeAsync(context.Host, queue.Name, MaxMessages, Settling.Requeue)
                ?? throw new RetryException($"{queue.Name} is listed, but cannot be read");
        }

        try
        {
            List<PeekedJob> jobs = await context.Calls.PeekAsync(queue.Topic, MaxMessages);

            // A waiting message is wrapped, and keeps the key that it was published with.
            return jobs.ConvertAll(job => QueuedMessage.Parse(job.Value, KeyOf(job) ?? queue.Name))
                .ConvertAll(each => queue.DelayedExchange is null ? each : new(each.Id, context.Ledger[each.Id].Key));
        }
        catch (RefusalException refusal)
        {
            throw new RetryException($"{queue.Name} is listed, but cannot be read: {refusal.Message}");
        }
    }

    private async Task<int[]?> ReadParkedAsync(string queue)
    {
        try
        {
            List<PeekedJob> jobs = await context.Calls.PeekAsync($"{context.Host}.{queue}.dlq", MaxMessages);
            return [.. jobs.Select(job => QueuedMessage.Parse(job.Value, queue).Id)];
        }
        catch (RefusalException)
        {
            // Most queues have no such topic.
            return null;
        }
    }

    private static string? KeyOf(PeekedJob job) =>
        job.Headers.LastOrDefault(each => each.Key == "amqp.routing-key").Value is { } key
            ? Encoding.UTF8.GetString(key)
            : null;
}
