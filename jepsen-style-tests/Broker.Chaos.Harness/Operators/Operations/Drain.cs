using Broker.Protocol;
using Broker.Protocol.Admin.Draining;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Starts or cancels the drain of the last broker. Its replicas move during the next steps.</summary>
internal sealed class Drain() : OperatorAction("drain", weight: 2)
{
    public override string Draw(StepGenerator draw) => $"{Verb} broker {draw.Maybe(0.3, "cancel")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        (DrainRequest request, bool starts) = (new(context.Transport.Brokers[^1]), !step.Has("cancel"));
        try
        {
            await context.Calls.RunAsync(starts ? DrainOperations.Start : DrainOperations.Cancel, request);
        }
        catch (RefusalException refusal) when (refusal.Code == ErrorCode.InvalidConfig)
        {
            // There is no destination while other brokers are down or full.
            throw new RetryException(refusal.Message);
        }

        DrainStatus status = await context.Calls.RunAsync(DrainOperations.Describe, request);
        return new($"IsStarted = {starts}", _ => status.IsStarted == starts);
    }
}
