namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>Deletes and purges queues over AMQP, and records the counts that the broker reports.</summary>
internal static class RemovalSteps
{
    public const string IfEmpty = "if-empty";

    /// <summary><c>delete-queue QUEUE [if-empty]</c>. With the option, it may remove no confirmed message.</summary>
    public static Task<bool> DeleteQueueAsync(RaceContext context, Step step)
    {
        context.Round.Deleted.Add(step.Name);
        return RemoveAsync(context, step, channel => channel.DeleteQueueAsync(step.Name, step.Has(IfEmpty)));
    }

    public static Task<bool> PurgeAsync(RaceContext context, Step step) =>
        RemoveAsync(context, step, channel => channel.PurgeAsync(step.Name));

    /// <summary>The protocol has no count for the delayed messages of a deleted exchange.</summary>
    public static Task<bool> DeleteExchangeAsync(RaceContext context, Step step)
    {
        if (context.Rules.View.DelayQueueOf(step.Name) is { } delays)
        {
            context.Round.Deleted.Add(delays.Name);
            context.Round.NoteRemoval(delays.Name, count: null);
        }

        return RaceSteps.Shared(context, step);
    }

    /// <summary>Repeats the request until it has a response, so that no attempt is left to take effect later.</summary>
    private static async Task<bool> RemoveAsync(RaceContext context, Step step, Func<IRuleChannel, Task<long>> remove)
    {
        RuleContext rules = context.Rules;
        if (rules.View[step.Name] is null || step.Name == RuleView.Sink)
            return false;

        try
        {
            return await rules.RetryAsync(async () =>
            {
                await using IRuleChannel channel = await rules.Transport.OpenChannelAsync(rules.Host);
                try
                {
                    Note(await remove(channel));
                    return true;
                }
                catch (RetryException)
                {
                    Note(count: null);
                    throw;
                }
            });
        }
        catch (RefusalException refusal)
        {
            context.Log($"refused: {refusal.Message}");
            return false;
        }

        void Note(long? count)
        {
            context.Log($"'{step}' reports {(count is null ? "nothing" : count)}");
            if (!step.Has(IfEmpty))
                context.Round.NoteRemoval(step.Name, count);
        }
    }
}
