using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>Declares, purges and deletes queues. An exchange's name stands for its queue of delayed messages.</summary>
internal static class QueueSteps
{
    /// <summary>Precedes a rule that is in the declaration's policy, and not in its arguments.</summary>
    public const string Declared = "declared:";

    /// <summary><c>queue NAME [quorum|transient] [RULE=VALUE]... [declared:RULE=VALUE]...</c></summary>
    public static async Task<bool> DeclareAsync(RuleContext context, Step step)
    {
        if (context.View[step.Name] is not null)
            return false;

        var arguments = step.TableOf(key => key.Contains(':', StringComparison.Ordinal) ? null : $"x-{key}");
        if (step.Has("quorum"))
            arguments["x-queue-type"] = RuleSteps.Json("quorum");
        QueueDefinition queue = new(
            step.Name, context.Host, Durable: !step.Has("transient"), AutoDelete: step.Has("transient"), arguments,
            step.TableOf(key => key.Split(':') is [_, var rule] ? $"x-{rule}" : null));
        KnownQueue known = new(context.Now);
        ChangeReview? review = await context.ReviewAsync(
            new(ProposedChange.Create, ProposedChange.DeclaredQueue, step.Name) { QueueDefinition = queue });
        DeclarationResponse? declared = await context.ChangeAsync(
            review, () => context.Calls.RunAsync(ExchangeOperations.DeclareQueue, new(queue)));
        return declared is not null && context.Queues.TryAdd(step.Name, known);
    }

    public static async Task<bool> DeleteAsync(RuleContext context, Step step)
    {
        if (Find(context, step) is not { } queue)
            return false;

        ChangeReview? review = await context.ReviewAsync(
            new(ProposedChange.Delete, ProposedChange.DeclaredQueue, queue.Name) { Host = context.Host });
        if (review is null && queue.Definition.Topic is { } topic)
            review = await context.ReviewAsync(new(ProposedChange.Delete, ProposedChange.Queue, topic));
        RemoveDeclarationRequest request = new(queue.Name, context.Host, Force: true);
        if (await context.ChangeAsync(review, () => context.Calls.RunAsync(ExchangeOperations.DeleteQueue, request))
            is not { } result)
        {
            return false;
        }

        if (result.Changed)
            CheckRemoval(context, step, queue);
        context.Queues.Remove(queue.Name);
        return true;
    }

    public static async Task<bool> PurgeAsync(RuleContext context, Step step)
    {
        if (Find(context, step) is not { Definition.Topic: { } topic } queue)
            return false;

        ChangeReview? review = await context.ReviewAsync(new(ProposedChange.Purge, ProposedChange.Queue, topic));
        if (await context.ChangeAsync(review, () => context.Calls.RunAsync(QueueOperations.Purge, new(topic))) is null)
            return false;

        CheckRemoval(context, step, queue);
        context.Ledger.Purge(queue.Name);
        return true;
    }

    /// <summary>Call it after a step has removed all messages of a queue.</summary>
    public static void CheckRemoval(RuleContext context, Step step, QueueView queue)
    {
        RuleView view = context.View;
        QueuedMessage[] waiting =
            [.. queue.Messages.Where(each => !context.Ledger.MayHaveLeft(queue, each, context.Now))];
        QueueView? victim = queue.HoldsDelays
            ? waiting.SelectMany(each => view.Forward(queue, each.Key)).Select(name => view[name])
                .FirstOrDefault(each => each is { IsProtected: true } && !context.CanExpire(each))
            : null;
        if ((queue.IsProtected ? queue : victim) is { } owner)
            throw new ViolationException("Unprotected", $"'{step}' removed messages for protected queue {owner.Name}");
        if (waiting is not [] && !context.IsLossPredicted)
            context.Report("Unpredicted", $"the dry run of '{step}' omitted {waiting.Length} messages in {queue.Name}");
    }

    private static QueueView? Find(RuleContext context, Step step) =>
        context.View[step.Name] ?? context.View.DelayQueueOf(step.Name);
}
