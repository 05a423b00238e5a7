using Broker.Protocol.Admin.Exchanges;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Publishes through an exchange to a queue of its own, finds the message there, and deletes both.</summary>
internal sealed class PublishMessage() : OperatorAction("publish", weight: 1)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        (OperatorCalls calls, string host) = (context.Calls, $"{Verb}-{step.Name}");
        PublishRequest message = new("amq.topic", "order.new", host) { Payload = "order"u8.ToArray() };
        try
        {
            await calls.RunAsync(ExchangeOperations.DeclareHost, new(new(host)));
            await calls.RunAsync(ExchangeOperations.DeclareQueue, new(new("q", host)));
            await calls.RunAsync(ExchangeOperations.Bind, new(new("amq.topic", "q", "queue", "order.*", host)));
            if (await calls.RunAsync(ExchangeOperations.Route, message with { RoutingKey = "other" }) is { Count: > 0 })
                throw new RetryException("another key has a route");
            MessageRoute route = await calls.RunAsync(ExchangeOperations.Publish, message);
            if (route is not { Destinations: [{ Topic: { } topic }] } || await calls.PeekAsync(topic) is [])
                throw new RetryException("the message is not in its queue");
            await calls.RunAsync(ExchangeOperations.List, new(host) { IncludesRates = true });
            await calls.RunAsync(ExchangeOperations.DeleteQueue, new("q", host, Force: true));
            await calls.RunAsync(ExchangeOperations.DeleteHost, new(host));
            return Effect.Any;
        }
        catch (RefusalException refusal)
        {
            // A late request of an earlier attempt can undo any part. A lasting refusal ends as a stuck step.
            throw new RetryException(refusal.Message);
        }
    }
}
