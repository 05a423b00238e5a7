using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Deletes any topic, even that of a queue or its dead letters, and gives up its messages.</summary>
internal sealed class DeleteTopic() : OperatorAction("delete-topic", weight: 2)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw)
    {
        string name = draw.Name();
        return Restore.Around(draw, name, $"{Verb} {name}");
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        DeleteTopicsRequest request = new() { TimeoutMs = OperatorCalls.TimeoutMs };
        request.Topics.Add().Name = step.Name;
        await context.Ledger.DeleteAsync([step.Name], discards: true, async () =>
        {
            var result = (await context.Calls.SendAsync(request, 6)).Responses[0];
            OperatorCalls.Check(result.ErrorCode, result.ErrorMessage);
        });

        // The broker may create a dead-letter topic again at once.
        return new("no such topic", after => after[step.Name] is not { } topic || topic.Id != before[step.Name]?.Id);
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.UnknownTopicOrPartition && view[step.Name] is null;
}
