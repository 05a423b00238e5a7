using System.Text;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>Reads a virtual host's declarations, protections and messages.</summary>
internal sealed class RuleViewReader(IRuleTransport transport, OperatorCalls calls, string host, CopyLedger ledger)
{
    private const int MaxMessages = 1000;

    /// <exception cref="RetryException">A queue has expired meanwhile, or has no leader yet.</exception>
    public async Task<RuleView> ReadAsync()
    {
        DateTimeOffset began = transport.Kafka.Time.GetUtcNow();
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
            queues.Add(new(queue, await ReadAsync(queue), isProtected));
        }

        // A queue that expires during the reading would otherwise seem to exist without its messages.
        bool canExpire = queues.Exists(each => each.Rules.Limit(DisplayedRules.Expires) is not null);
        if (canExpire && (await calls.RunAsync(ExchangeOperations.List, new(host))).Queues.Count != queues.Count)
            throw new RetryException("a queue has expired");
        return new(topology, [.. queues], protections, began, transport.Kafka.Time.GetUtcNow());
    }

    private async Task<List<QueuedMessage>> ReadAsync(QueueDefinition queue)
    {
        // A transient queue cannot be peeked. It has no delivery limit, so requeueing changes nothing.
        if (queue.Topic is null)
        {
            return await transport.TakeAsync(host, queue.Name, MaxMessages, Settling.Requeue)
                ?? throw new RetryException($"{queue.Name} is listed, but cannot be read");
        }

        try
        {
            List<PeekedJob> jobs = [];
            for (PeekJobsResponse? page = null; page is not { Next: null }; jobs.AddRange(page.Jobs))
                page = await calls.RunAsync(QueueOperations.Peek, new(queue.Topic, MaxMessages, page?.Next));

            // A waiting message is wrapped, and keeps the key that it was published with.
            return jobs.ConvertAll(job => QueuedMessage.Parse(job.Value, KeyOf(job) ?? queue.Name))
                .ConvertAll(each => queue.DelayedExchange is null ? each : each with { Key = ledger.KeyOf(each.Id) });
        }
        catch (RefusalException refusal)
        {
            throw new RetryException($"{queue.Name} is listed, but cannot be read: {refusal.Message}");
        }
    }

    private static string? KeyOf(PeekedJob job) =>
        job.Headers.LastOrDefault(each => each.Key == "amqp.routing-key").Value is { } key
            ? Encoding.UTF8.GetString(key)
            : null;
}
