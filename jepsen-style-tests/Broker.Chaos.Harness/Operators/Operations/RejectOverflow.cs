namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Limits a queue to one job in each partition, and produces until it refuses.</summary>
internal sealed class RejectOverflow() : PolicyAction("reject-overflow", new() { MaxLength = 1 }, evicts: false)
{
    protected override Task ObserveAsync(OperatorContext context, TopicView queue) =>
        context.Calls.UntilAsync("a full queue to refuse a job", async () =>
        {
            try
            {
                await context.Traffic.ProduceAsync(queue, 0, 1);
                return false;
            }
            catch (RetryException e) when (e.Message.Contains(TopicView.LengthConfig, StringComparison.Ordinal))
            {
                return true;
            }
        });
}
