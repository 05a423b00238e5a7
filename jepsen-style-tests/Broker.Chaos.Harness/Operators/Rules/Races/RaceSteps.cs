using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>
/// The verbs of <see cref="RaceOperator"/>. Each takes <c>at=MS</c>, its earliest start in its round. Every step is
/// valid in every state.
/// </summary>
internal static class RaceSteps
{
    /// <summary>Makes a step part of the previous step's round.</summary>
    public const string Overlap = "+overlap";

    private static readonly Dictionary<string, Func<RaceContext, Step, Task<bool>>> Traffic = new()
    {
        ["publish"] = MessageSteps.PublishAsync,
        ["produce"] = MessageSteps.ProduceAsync,
        ["take"] = MessageSteps.TakeAsync,
        ["retry"] = MessageSteps.RetryAsync,
        ["wait"] = Shared,
    };

    /// <summary>Each returns whether it has done anything.</summary>
    public static IReadOnlyDictionary<string, Func<RaceContext, Step, Task<bool>>> All { get; } =
        new Dictionary<string, Func<RaceContext, Step, Task<bool>>>(Traffic)
        {
            ["queue"] = Shared,
            ["exchange"] = Shared,
            ["bind"] = Shared,
            ["unbind"] = Shared,
            ["policy"] = Shared,
            ["delete-policy"] = Shared,
            ["config"] = Shared,
            ["delete-queue"] = RemovalSteps.DeleteQueueAsync,
            ["purge"] = RemovalSteps.PurgeAsync,
            ["delete-exchange"] = RemovalSteps.DeleteExchangeAsync,
            ["dlq"] = CreateDeadLetterTopicAsync,
            ["limit-team"] = TeamSteps.LimitAsync,
            ["lift-team"] = TeamSteps.LiftAsync,
            [FaultSteps.Verb] = FaultSteps.InjectAsync,
        };

    /// <exception cref="FormatException">A step has an unknown verb or fault, or no name.</exception>
    public static Step[] Parse(string sequence)
    {
        Step[] steps = [.. Step.Parse(sequence, [.. All.Keys]).Select(step => new Step(string.Join(' ', step.Words)))];
        foreach (Step fault in steps.Where(each => each.Verb == FaultSteps.Verb))
            _ = FaultSteps.KindOf(fault);
        return steps;
    }

    public static bool IsTraffic(Step step) => Traffic.ContainsKey(step.Verb);

    public static bool IsChange(Step step) => !IsTraffic(step) && step.Verb != FaultSteps.Verb;

    /// <summary>Runs the step as a sequence without races does, which would take <c>at</c> for a rule.</summary>
    public static Task<bool> Shared(RaceContext context, Step step) => RuleSteps.All[step.Verb](
        context.Rules,
        new(string.Join(' ', step.Words.Where(word => !word.StartsWith("at=", StringComparison.Ordinal)))));

    /// <summary><c>dlq QUEUE</c> creates the topic <c>QUEUE.dlq</c>, where the queue's retry loops end.</summary>
    private static Task<bool> CreateDeadLetterTopicAsync(RaceContext context, Step step) =>
        context.Rules.RetryAsync(async () =>
        {
            CreateTopicsRequest request = new() { TimeoutMs = OperatorCalls.TimeoutMs };
            request.Topics.Add(
                new() { Name = $"{context.Rules.Host}.{step.Name}.dlq", NumPartitions = 1, ReplicationFactor = 3 });
            var result = (await context.Rules.Calls.SendAsync(request, 7)).Topics[0];
            if (result.ErrorCode != ErrorCode.TopicAlreadyExists)
                OperatorCalls.Check(result.ErrorCode, result.ErrorMessage);
            return result.ErrorCode == ErrorCode.None;
        });
}
