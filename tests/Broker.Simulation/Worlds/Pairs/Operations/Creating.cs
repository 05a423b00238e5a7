using System.Text.Json;
using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Metadata;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Messages;
using static Broker.Simulation.Worlds.Pairs.Trial;

namespace Broker.Simulation.Worlds.Pairs.Operations;

/// <summary>Creates a queue with a name that is in use. Each returns whether it has added anything.</summary>
internal static class Creating
{
    public static async Task<bool> CreateAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        queue.IsSpent = (await trial.Calls.RunAsync(QueueOperations.Create, new(queue.Id))).Created;

        // A transient queue gets another id when a topic takes its name.
        if (queue.IsSpent && queue.In(trial.Calls.Image)?.Owner is not null)
            queue.Id = (await trial.Calls.RunAsync(QueueOperations.DescribeName, new(queue.Name, queue.Host))).Id;
        return queue.IsSpent;
    }

    public static Task<bool> DeclareAsync(Trial trial) => DeclareAsync(trial, trial.Queue.Definition);

    public static Task<bool> DeclareDifferentlyAsync(Trial trial) => DeclareAsync(trial, trial.Queue.Definition with
    {
        Arguments = new Dictionary<string, JsonElement> { ["x-max-length"] = RuleSteps.Json("1") },
    });

    public static async Task<bool> ApplySafeDefaultsAsync(Trial trial)
    {
        QueueRules before = Rules();
        await trial.Calls.RunAsync(QueueOperations.ApplySafeDefaults, new(trial.Queue.Id));
        trial.Queue.IsSpent = true;
        return Rules() != before && Require(Rules().HasDeadLetters, "it has no dead-letter target");

        // A worker may name its share group like a queue in memory, which has none.
        QueueRules Rules() => trial.Calls.Image.GroupOf(trial.Queue.Id).Rules;
    }

    public static async Task<bool> GrowAsync(Trial trial)
    {
        CreatePartitionsRequest request = new() { TimeoutMs = PairCalls.TimeoutMs };
        request.Topics.Add(new() { Name = trial.Queue.Topic, Count = 2 });
        await trial.Calls.ToAnyAsync(
            request, 3, each => PairCalls.Check(each.Results[0].ErrorCode, each.Results[0].ErrorMessage));
        trial.Queue.IsSpent = true;
        return Require(trial.Calls.Image.FindTopic(trial.Queue.Topic)?.Partitions.Count == 2, "it has not grown");
    }

    private static async Task<bool> DeclareAsync(Trial trial, QueueDefinition definition)
    {
        bool isPossible = await TryAsync(() => DeclareAsync(validateOnly: true));
        trial.Queue.IsSpent = (await DeclareAsync(validateOnly: false)).Changed;
        return Require(isPossible, "it was declared, but its dry run was refused") && trial.Queue.IsSpent;

        Task<DeclarationResponse> DeclareAsync(bool validateOnly) =>
            trial.Calls.RunAsync(ExchangeOperations.DeclareQueue, new(definition, validateOnly));
    }
}
