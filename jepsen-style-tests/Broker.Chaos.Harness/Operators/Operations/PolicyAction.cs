using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Draining;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Gives a queue a policy, waits for its effect, and removes it.</summary>
/// <param name="evicts">Whether the policy dead-letters jobs.</param>
internal abstract class PolicyAction(string verb, QueuePolicies policy, bool evicts) : OperatorAction(verb, weight: 1)
{
    private static readonly IReadOnlyDictionary<string, string?> NoPolicies = new QueuePolicies
    {
        TtlMs = 0,
        MaxLength = -1,
        Overflow = QueuePolicies.Reject,
        SingleActiveConsumer = false,
    }.ToConfigs();

    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw)
    {
        string name = draw.Queue();
        return $"produce {name}; {Verb} {name}";
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { IsQueue: true } queue)
            return null;

        await (evicts ? context.Ledger.EvictAsync(queue.Name, ApplyAsync) : ApplyAsync());
        return Effect.Any;

        async Task ApplyAsync()
        {
            // A late request can have left another policy behind.
            Dictionary<string, string?> configs = new(NoPolicies);
            foreach ((string key, string? value) in policy.ToConfigs())
                configs[key] = value;
            await ConfigureAsync(configs);
            await ObserveAsync(context, queue);
            await ConfigureAsync(NoPolicies);
        }

        async Task ConfigureAsync(IReadOnlyDictionary<string, string?> configs)
        {
            await context.Calls.RunAsync(QueueOperations.Configure, new(queue.Name, configs));

            // This operation waits until the broker has all committed metadata.
            foreach (BrokerId leader in queue.Leaders.Distinct())
                await context.Calls.RunAsync(DrainOperations.Describe, new(new BrokerId(999)), leader);
        }
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) => Peek.IsMissing(code, step, view);

    /// <summary>Returns once the policy has had its effect.</summary>
    protected abstract Task ObserveAsync(OperatorContext context, TopicView queue);
}
