using Broker.Protocol.Admin.Teams;

namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>Makes a queue a team of its own that is at its byte limit. The exchanges belong to other teams.</summary>
internal static class TeamSteps
{
    /// <summary><c>limit-team QUEUE</c>. The team is full within seconds after the queue has stored anything.</summary>
    public static async Task<bool> LimitAsync(RaceContext context, Step step)
    {
        context.Paths.Limited.Add(step.Name);
        foreach (string exchange in RaceGenerator.Exchanges)
            await SetAsync(exchange, 1L << 30);
        await SetAsync(step.Name, 1);
        return true;

        Task SetAsync(string name, long bytes) => context.Rules.RetryAsync(() => context.Rules.Calls.RunAsync(
            TeamOperations.Set, new(new TeamLimits($"{context.Rules.Host}.{name}") { MaxBytes = bytes })));
    }

    /// <summary><c>lift-team QUEUE</c></summary>
    public static async Task<bool> LiftAsync(RaceContext context, Step step)
    {
        RuleContext rules = context.Rules;
        await rules.RetryAsync(() => rules.Calls.RunAsync(TeamOperations.Remove, new($"{rules.Host}.{step.Name}")));
        return context.Paths.Limited.Remove(step.Name);
    }
}
