using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Metadata;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using static Broker.Simulation.Worlds.Pairs.Trial;

namespace Broker.Simulation.Worlds.Pairs.Operations;

/// <summary>
/// Sets a rule, checks its effect and removes it, which must restore the earlier rules. Each operation returns whether
/// the rule took effect.
/// </summary>
internal static class Ruling
{
    public const int HourMs = 3_600_000;

    /// <param name="discards">The rule can discard messages, so its dry run must say so.</param>
    public static Func<Trial, Task<bool>> Config(
        string key, string value, Func<QueueRules, bool> isInForce, bool discards = false) => trial =>
        WithConfigsAsync(trial, new() { [key] = value }, () => Task.FromResult(trial.Rules is { } rules
            && Require(isInForce(rules), $"{key} was accepted, but is not in force")
            && (!discards || trial.RequirePredicted())));

    public static Func<Trial, Task<bool>> Policy(string key, Func<QueueRules, long?> limit, bool isOperator) =>
        trial => WithPolicyAsync(
            trial, key, HourMs,
            applies => Task.FromResult(
                Require(applies == (trial.Rules is { } rules && limit(rules) == HourMs), "it counts the queue wrongly")
                && applies && trial.RequirePredicted()),
            isOperator);

    public static async Task<bool> SetDeadLetterTopicAsync(Trial trial)
    {
        string topic = $"{trial.Queue.Stem}-letters";
        await TryAsync(() => trial.Calls.CreateTopicAsync(topic));
        return await Config(ShareConfigTable.DeadLetterTopic, topic, rules => rules.DeadLetterTopic == topic)(trial);
    }

    public static Task<bool> ExpireJobsAsync(Trial trial) => WithConfigsAsync(
        trial, new() { [ShareConfigTable.RecordTtlMs] = "1000" }, () => AwaitDiscardsAsync(trial, kept: 0));

    public static Task<bool> ExpireJobsByPolicyAsync(Trial trial) =>
        WithPolicyAsync(trial, "message-ttl", 1000, _ => AwaitDiscardsAsync(trial, kept: 0));

    public static Task<bool> DropOldestAsync(Trial trial) => WithConfigsAsync(
        trial, new() { [QueueConfigs.MaxBacklogRecords] = "1", [QueueConfigs.Overflow] = QueueConfigs.DropOldest },
        () => AwaitDiscardsAsync(trial, kept: 1));

    public static Task<bool> DropOldestByPolicyAsync(Trial trial) =>
        WithPolicyAsync(trial, "max-length", 1, _ => AwaitDiscardsAsync(trial, kept: 1));

    public static Task<bool> ExpireAsync(Trial trial) =>
        WithConfigsAsync(trial, new() { [QueueConfigs.UnusedExpiryMs] = "1000" }, () => AwaitExpiryAsync(trial));

    public static Task<bool> ExpireByPolicyAsync(Trial trial) =>
        WithPolicyAsync(trial, "expires", 1000, _ => AwaitExpiryAsync(trial));

    /// <param name="check">Receives whether the broker has reported that the policy applies to the queue.</param>
    public static async Task<bool> WithPolicyAsync(
        Trial trial, string key, long value, Func<bool, Task<bool>> check, bool isOperator = false)
    {
        Subject queue = trial.Queue;
        PolicyDefinition policy = new(
            queue.Stem, $"^{Regex.Escape(queue.Name)}$",
            new Dictionary<string, JsonElement> { [key] = RuleSteps.Json($"{value}") }, queue.Host,
            IsOperator: isOperator);
        QueueRules? before = trial.Rules;
        ChangePoliciesResponse set = await trial.ChangeAsync(
            new(ProposedChange.Create, ProposedChange.Policy, policy.Name) { PolicyDefinition = policy },
            () => trial.Calls.RunAsync(ExchangeOperations.ChangePolicies, new([policy], [])));
        return await CheckAndRemoveAsync(
            trial, before, () => check(set.Effects[0].Queues > 0),
            () => trial.Calls.RunAsync(
                ExchangeOperations.ChangePolicies, new([], [new(policy.Name, queue.Host, isOperator)])));
    }

    private static async Task<bool> WithConfigsAsync(
        Trial trial, Dictionary<string, string?> configs, Func<Task<bool>> check)
    {
        // A temporary queue is created with an expiry, which the removal must put back.
        QueueRules? before = trial.Rules;
        var earlier = trial.Calls.Image.FindTopic(trial.Queue.Id)?.Configs;
        await trial.ChangeAsync(trial.Proposal(ProposedChange.Configure, configs), () => ConfigureAsync(configs));
        return await CheckAndRemoveAsync(
            trial, before, check,
            () => trial.Queue.IsDeleted
                ? Task.CompletedTask
                : ConfigureAsync(configs.ToDictionary(each => each.Key, each => earlier?.GetValueOrDefault(each.Key))));

        Task ConfigureAsync(Dictionary<string, string?> values) =>
            trial.Calls.RunAsync(QueueOperations.Configure, new(trial.Queue.Id, values, ResetsOverflow: true));
    }

    private static async Task<bool> CheckAndRemoveAsync(
        Trial trial, QueueRules? before, Func<Task<bool>> check, Func<Task> remove)
    {
        bool hasEffect;
        try
        {
            await trial.Calls.SettleAsync();
            hasEffect = await check();
        }
        finally
        {
            Require(await TryAsync(remove), "the rule cannot be removed");
        }

        return Require(
                trial.Queue.IsDeleted || trial.Rules == before,
                $"its removal left {string.Join(',', $"{trial.Rules}".Split(',').Except($"{before}".Split(',')))}")
            && hasEffect;
    }

    private static async Task<bool> AwaitDiscardsAsync(Trial trial, int kept)
    {
        int[] all = [.. trial.Queue.Messages];
        return await trial.ComesToHaveAsync(all[^kept..]) && trial.Discard(all.Length - kept)
            && await trial.CollectLettersAsync(all[..^kept]);
    }

    /// <summary>Reads only the metadata, because a peek is a use.</summary>
    private static async Task<bool> AwaitExpiryAsync(Trial trial) =>
        await trial.Calls.AwaitAsync(() => Removing.IsGone(trial)) && trial.Deleted();
}
