using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>
/// The third law: protects a name, requires every destructive command to be refused and no other name to be affected,
/// and lifts the protection. A refusal gives up no message, so the audit afterwards must find them all.
/// </summary>
internal sealed class Protect() : OperatorAction("protect", weight: 2)
{
    /// <summary>Part of every refusal that has a message.</summary>
    public const string Remedy = "broker protection remove";

    public override bool IsAudited => true;

    /// <summary>DeleteRecords and DeleteGroups have no message.</summary>
    public static bool IsRefusal(RefusalException refusal) => refusal.Code == ErrorCode.PolicyViolation
        && (refusal.Detail is null || refusal.Detail.Contains(Remedy, StringComparison.Ordinal));

    /// <summary>Lifts the protections of all names with a prefix. A late request can have added one again.</summary>
    public static async Task LiftAsync(OperatorContext context, string prefix)
    {
        foreach ((Protection each, _) in (await context.Calls.RunAsync(ProtectionOperations.List, new())).Protections)
        {
            if (!each.Name.StartsWith(prefix, StringComparison.Ordinal))
                continue;
            context.UnknownLifts.Add(each.Name);
            await context.Calls.RunAsync(ProtectionOperations.Remove, new(each));
            context.UnknownLifts.Remove(each.Name);
        }
    }

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.OneOf(draw.Queue(), draw.Name())}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { } topic || context.UnknownLifts.Contains(topic.Name))
        {
            await LiftAsync(context, step.Name);
            return null;
        }

        await context.Calls.RunAsync(ProtectionOperations.Add, new(new Protection(topic.Name)));

        // This operation waits until the broker has all committed metadata.
        foreach (BrokerId leader in topic.Leaders.Distinct())
            await context.Calls.RunAsync(DrainOperations.Describe, new(new BrokerId(999)), leader);
        if (await ReviewAsync(context, before, topic))
        {
            Step forced = step with { Text = $"{step} force" };
            await RequireRefusalAsync("its deletion", () => new DeleteTopic().RunAsync(context, step, before));
            await RequireRefusalAsync("a shorter retention", () => ShortenRetentionAsync(context.Calls, topic));
            if (before.In(topic.Name).FirstOrDefault() is { } first)
                await RequireRefusalAsync("deleting records", () => DeleteRecordAsync(context, before, first));
            if (topic.HasJobs)
                await RequireRefusalAsync("a purge", () => new Purge().RunAsync(context, step, before));
            if (topic.IsQueue)
                await RequireRefusalAsync("its deletion", () => new DeleteQueue().RunAsync(context, forced, before));
        }

        await LiftAsync(context, topic.Name);
        return Effect.Any;

        async Task RequireRefusalAsync(string what, Func<Task> attempt)
        {
            try
            {
                await attempt();
            }
            catch (RefusalException refusal) when (IsRefusal(refusal))
            {
                return;
            }

            throw new ViolationException("Unprotected", $"{topic.Name} is protected, but {what} was not refused");
        }
    }

    /// <summary>Returns false if a late request has deleted or replaced the topic before it was protected.</summary>
    private static async Task<bool> ReviewAsync(OperatorContext context, ClusterView before, TopicView topic)
    {
        ProposedChange[] deletions = Array.ConvertAll(
            before.Topics, each => new ProposedChange(ProposedChange.Delete, ProposedChange.Topic, each.Name));
        var reviews = (await context.Calls.RunAsync(ProtectionOperations.Review, new(deletions))).Reviews;
        ClusterView after = await context.Reader.ReadAsync();
        string[] named = [topic.Name, $"{topic.Name}.dlq"];
        string?[] covered = [.. named, .. named.Select(before.DeadLettersOf), .. named.Select(after.DeadLettersOf)];
        string? letters = before.DeadLettersOf(topic.Name);
        bool keepsLetters = topic.IsQueue && after[topic.Name]?.Id == topic.Id
            && after.DeadLettersOf(topic.Name) == letters;
        foreach ((ProposedChange change, ChangeReview review) in deletions.Zip(reviews))
        {
            bool isCovered = review.Refusal?.Contains($"{Remedy} {topic.Name}`", StringComparison.Ordinal) == true;
            if (isCovered && !covered.Contains(change.Name))
                throw new ViolationException("Blocked", $"the protection of {topic.Name} covers {change.Name}");
            if (review.Refusal is null && keepsLetters && change.Name == letters && after[letters] is not null)
                throw new ViolationException("Unprotected", $"{topic.Name} is protected, but {letters} is not");
        }

        return after[topic.Name]?.Id == topic.Id;
    }

    /// <summary>Only validates, because a late request would discard everything.</summary>
    private static async Task ShortenRetentionAsync(OperatorCalls calls, TopicView topic)
    {
        IncrementalAlterConfigsRequest request = new() { ValidateOnly = true };
        request.Resources.Add(new() { ResourceType = OperatorCalls.TopicResource, ResourceName = topic.Name });
        request.Resources[0].Configs.Add(new() { Name = "retention.ms", Value = "1" });
        var result = (await calls.SendAsync(request, 1)).Responses[0];
        OperatorCalls.Check(result.ErrorCode, result.ErrorMessage);
    }

    private static async Task DeleteRecordAsync(OperatorContext context, ClusterView before, StoredMessage record)
    {
        try
        {
            await DeleteRecords.SendAsync(context.Calls, before, record.At, record.Offset + 1);
        }
        catch (RetryException unknown)
        {
            // The request may arrive after the protection is lifted.
            await context.Ledger.TruncateAsync(before, record.At, record.Offset + 1, () => Task.FromException(unknown));
        }
    }
}
