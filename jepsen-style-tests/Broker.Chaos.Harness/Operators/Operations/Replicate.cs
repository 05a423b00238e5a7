using Broker.Protocol;
using Broker.Protocol.Admin.Replicas;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>
/// Lowers and raises the replication factor of a topic of its own. On the other topics, a late request could leave a
/// factor that no drain can satisfy.
/// </summary>
internal sealed class Replicate() : OperatorAction("replicate", weight: 1)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        (OperatorCalls calls, string name) = (context.Calls, $"{Verb}-{step.Name}");
        CreateTopicsRequest create = new() { TimeoutMs = OperatorCalls.TimeoutMs };
        create.Topics.Add(new() { Name = name, NumPartitions = 2, ReplicationFactor = 3 });
        create.Topics[0].Configs.Add(new() { Name = "min.insync.replicas", Value = "1" });
        try
        {
            if ((await calls.SendAsync(create, 5)).Topics[0] is { ErrorCode: not ErrorCode.TopicAlreadyExists } created)
                OperatorCalls.Check(created.ErrorCode, created.ErrorMessage);
            foreach (int factor in (int[])[2, 3])
            {
                await calls.UntilAsync("the moves", async () =>
                    (await calls.RunAsync(ReplicationOperations.Describe, new(name))).Moves.Count == 0);
                await calls.RunAsync(ReplicationOperations.Set, new(name, factor));
                if ((await calls.RunAsync(ReplicationOperations.Set, new(name, factor, true))).Moves is [var left, ..])
                    throw new RetryException($"partition {left.Partition} has {left.From.Count} replicas");
            }

            // The last moves are still running.
            DeleteTopicsRequest delete = new() { TimeoutMs = OperatorCalls.TimeoutMs, TopicNames = { name } };
            OperatorCalls.Check((await calls.SendAsync(delete, 4)).Responses[0].ErrorCode);
            return Effect.Any;
        }
        catch (RefusalException refusal)
        {
            // A broker may be down, or a late request may have changed the topic. A lasting refusal is a stuck step.
            throw new RetryException(refusal.Message);
        }
    }
}
