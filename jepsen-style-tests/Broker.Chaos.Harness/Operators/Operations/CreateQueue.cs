using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Creates a queue, or converts a topic. Any name can take its dead letters.</summary>
internal sealed class CreateQueue() : OperatorAction("create-queue", weight: 4)
{
    public override string Draw(StepGenerator draw) =>
        $"{Verb} {draw.Queue()} {draw.Maybe(0.5, $"dlq={draw.Name()}")} {draw.Maybe(0.5, "convert")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        Dictionary<string, string?> configs = new() { [ClusterView.DeadLetterConfig] = step.NameOf("dlq") };
        await context.Calls.RunAsync(
            QueueOperations.Create, new(step.Name, 1, 3, Configs: configs, ConvertTopic: step.Has("convert")));
        return new("a queue with a dead-letter topic, and no conversion unless requested", after =>
            after[step.Name] is { IsQueue: true } && after[after.DeadLettersOf(step.Name)] is not null
            && !IsCause(ErrorCode.TopicAlreadyExists, step, before));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) => code switch
    {
        ErrorCode.TopicAlreadyExists => view[step.Name] is { IsQueue: false } && !step.Has("convert"),
        ErrorCode.InvalidConfig => step.NameOf("dlq") == step.Name,
        _ => false,
    };
}
