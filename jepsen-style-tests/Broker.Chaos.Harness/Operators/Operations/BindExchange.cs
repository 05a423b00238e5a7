using System.Text.Json;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>
/// Builds and removes a virtual host. It also binds the step's topic to a built-in exchange, and leaves that binding
/// for later deletions and restores to meet.
/// </summary>
internal sealed class BindExchange() : OperatorAction("bind-exchange", weight: 1)
{
    private const string Exchange = "Shop:Order";
    private const string Queue = "Shop.Order, billing";

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        try
        {
            if (before[step.Name] is { } topic)
            {
                string type = topic.IsQueue ? BindingDefinition.Queue : BindingDefinition.Topic;
                await context.Calls.RunAsync(ExchangeOperations.Bind, new(new("amq.direct", topic.Name, type, Verb)));
            }

            await CycleAsync(context.Calls, $"vhost-{step.Name}");
            return Effect.Any;
        }
        catch (RefusalException refusal)
        {
            // A late request of an earlier attempt can undo any part. A lasting refusal ends as a stuck step.
            throw new RetryException(refusal.Message);
        }
    }

    /// <summary>The policy stays for the deletion of the virtual host to meet.</summary>
    private static async Task CyclePolicyAsync(OperatorCalls calls, string host)
    {
        const string Delayed = "Shop.Order_delay";
        PolicyDefinition policy = new("p", "Order", Table("deduplication-window", "60000"), host);
        await calls.RunAsync(ExchangeOperations.ChangePolicies, new([policy], []));
        await calls.RunAsync(
            ExchangeOperations.Declare,
            new(new(Delayed, "x-delayed-message", host, Arguments: Table("x-delayed-type", "\"fanout\""))));
        IReadOnlyList<QueueDefinition> queues = (await calls.RunAsync(ExchangeOperations.List, new(host))).Queues;
        if (queues is not [{ AppliedPolicies.Policy: "p" }, { DelayedExchange: Delayed, AppliedPolicies: null }])
            throw new RetryException($"expected one policy and one delay queue in {string.Join(", ", queues)}");
        await calls.RunAsync(ExchangeOperations.Delete, new(Delayed, host));

        static Dictionary<string, JsonElement> Table(string key, string json) =>
            new() { [key] = JsonElement.Parse(json) };
    }

    private static async Task CycleAsync(OperatorCalls calls, string host)
    {
        BindingDefinition first = new(Exchange, Queue, RoutingKey: "a.#", VirtualHost: host);
        BindingDefinition second = first with { RoutingKey = "b.*" };
        await calls.RunAsync(ExchangeOperations.DeclareHost, new(new(host)));
        await calls.RunAsync(ExchangeOperations.Declare, new(new(Exchange, "topic", host)));
        await calls.RunAsync(ExchangeOperations.DeclareQueue, new(new(Queue, host)));
        if ((await calls.RunAsync(ExchangeOperations.List, new(host))).Policies is not null)
            await CyclePolicyAsync(calls, host);
        await calls.RunAsync(ExchangeOperations.Bind, new(first));
        await calls.RunAsync(ExchangeOperations.Bind, new(second));
        await calls.RunAsync(ExchangeOperations.Unbind, first);
        TopologyDefinitions listed = await calls.RunAsync(ExchangeOperations.List, new());
        if (listed.Bindings.Contains(first) || !listed.Bindings.Contains(second))
            throw new RetryException($"expected {second} alone, in {string.Join(", ", listed.Bindings)}");

        // Without force, each of these succeeds only if the one before has removed everything.
        await calls.RunAsync(ExchangeOperations.DeleteQueue, new(Queue, host));
        await calls.RunAsync(ExchangeOperations.Delete, new(Exchange, host));
        await calls.RunAsync(ExchangeOperations.DeleteHost, new(host));
    }
}
