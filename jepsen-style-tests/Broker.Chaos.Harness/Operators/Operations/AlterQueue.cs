using Broker.Protocol;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Changes a group's dead-letter topic, or else lowers its delivery limit.</summary>
internal sealed class AlterQueue() : OperatorAction("alter-queue", weight: 3)
{
    public override string Draw(StepGenerator draw) =>
        $"{Verb} {draw.Queue()} {draw.Maybe(0.8, $"dlq={draw.Name()}")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        // The broker refuses this for a queue, and any other group would discard its failed records.
        if (step.NameOf("dlq") == step.Name)
            return null;

        (string key, string value) = step.NameOf("dlq") is { } topic
            ? (ClusterView.DeadLetterConfig, topic)
            : ("share.delivery.count.limit", "2");
        await context.Calls.ConfigureAsync(OperatorCalls.GroupResource, step.Name, (key, value));
        return new($"{key}={value}", after => after.GroupConfigs[step.Name][key] == value);
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.InvalidConfig && step.NameOf("dlq") is { } topic && view[topic] is null;
}
