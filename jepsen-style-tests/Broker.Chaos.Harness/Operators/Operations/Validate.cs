using Broker.Protocol;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Registers a topic's subject and validates its records, where the registry runs.</summary>
internal sealed class Validate() : OperatorAction("validate", weight: 2)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()} {draw.Maybe(0.2, "off")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (await context.Transport.RegisterAsync($"{step.Name}-value") is null)
            return null;

        string mode = step.Has("off") ? "none" : "payload";
        await context.Calls.ConfigureAsync(OperatorCalls.TopicResource, step.Name, (TopicView.ValidationConfig, mode));
        return new($"the validation {mode}", after => after[step.Name]?.IsValidated == !step.Has("off"));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.UnknownTopicOrPartition && view[step.Name] is null;
}
