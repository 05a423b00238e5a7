using Broker.Metadata.Exchanges;

namespace Broker.Metadata;

/// <summary>The part of a <see cref="MetadataReview"/> that compares rules.</summary>
internal sealed class RuleReview(ClusterImage before, ClusterImage after, ReviewContext context, RouteReview routes)
{
    private const string Extension = "log.retention.extension.ms";

    /// <summary>Of a chain of queues that dead-letter to each other.</summary>
    private const int MaxDelays = 16;

    private RuleDefaults OldDefaults => field ??= context.DefaultsOf(before);

    private RuleDefaults NewDefaults => field ??= context.DefaultsOf(after);

    /// <summary>What a topic, replicated queue or share group loses.</summary>
    public IEnumerable<Loss> LossesOf(string name)
    {
        (TopicImage? old, TopicImage? topic) = (before.FindTopic(name), after.FindTopic(name));
        QueueImage? queue = before.FindQueue(old);
        if (old is not null && old.Id != topic?.Id)
        {
            Refusal? refusal = context.AllowsExpiry && queue is { IsExpiring: true }
                ? null
                : ProtectedNames.Refuse(before, name, ProtectedNames.Stays);
            return [DataLoss.OfDeletion(queue) with { Refusal = refusal }];
        }

        // A queue can be created with any rules.
        if (old is null && topic is not null)
            return [];
        bool isOfPolicy = queue?.Declaration?.Applied != after.FindQueue(topic)?.Declaration?.Applied;
        return
            from loss in Compare(name, OldDefaults, NewDefaults)
                .DistinctBy(each => (each.Config, each.Config == QueueConfigs.Overflow ? each.Description : ""))
            let cause = isOfPolicy ? "policies" : loss.Config
            select loss with
            {
                Resource = queue?.Declaration,
                Refusal = Refuse(name, loss, $"its {cause} cannot change in this way: {loss.Description}"),
            };
    }

    public IEnumerable<Loss> LossesOfTransient(string host, string name)
    {
        if (before.FindQueue(host, name) is not { Kind.IsInMemory: true } old)
            return [];
        return after.FindQueue(old.Id)?.Rules is { } rules
            ? DataLoss.Between(old.Rules, rules, routes.HasRoute(rules))
                .Select(loss => loss with { Resource = old.Declaration })
            : [DataLoss.OfDeletion(old)];
    }

    /// <summary>Refuses new defaults if a protected topic inherits one, and then loses data.</summary>
    public Refusal? RefuseDefaults()
    {
        const string Remedy = ". It inherits this default; to keep the old value, set it on the topic or queue";
        return before.Protections.IsEmpty || OldDefaults.HasSameValuesAs(NewDefaults) ? null : (
            from name in before.Topics.Keys
            where after.FindTopic(name) is not null && ProtectedNames.Covering(before, name).Any()
            from loss in Compare(name, OldDefaults, NewDefaults)
            select Refuse(name, loss, loss.Config == Extension
                ? $"{Extension}, which keeps its old records, cannot be lowered"
                : $"its {loss.Config} cannot change in this way: {loss.Description}{Remedy}"))
            .FirstOrDefault(each => each is not null);
    }

    /// <summary>A queue's protection covers its dead-letter topic, so a new one moves that protection.</summary>
    public Refusal? RefuseDeadLetterTopic(string name)
    {
        (string? from, string? to) = (before.FindQueue(name)?.DeadLetterTopic, after.FindQueue(name)?.DeadLetterTopic);
        if (from == to || after.FindTopic(name) is null)
            return null;
        if (from is not null && before.FindTopic(from) is not null && !ProtectedNames.CoveringName(before, from).Any())
        {
            string consequence = $"its dead-letter topic cannot be replaced until '{from}' has a protection of its own";
            if (ProtectedNames.Refuse(before, name, consequence) is { } refusal)
                return refusal;
        }

        return to is not null && ProtectedNames.Extending(after, name, to) is [_, ..] protections
            && !context.MayProtect(after, name, to)
                ? ProtectedNames.Refuse(
                    protections, name, $"its protection would cover '{to}', and only a user who has Alter on that "
                    + "topic can make it the dead-letter topic")
                : null;
    }

    /// <summary>The registry finds the subjects that a protected topic's records need by its name strategies.</summary>
    public Refusal? RefuseNameStrategy(string name)
    {
        return (before.FindTopic(name)?.Settings, after.FindTopic(name)?.Settings) is ({ } old, { } settings)
            && (Releases(old.KeySchema, settings.KeySchema) || Releases(old.ValueSchema, settings.ValueSchema))
                ? ProtectedNames.Refuse(before, name, "its subject name strategy, which keeps its schemas, must stay")
                : null;

        static bool Releases(SchemaRule from, SchemaRule to) =>
            from.Strategy != SubjectNameStrategy.TopicName && from.Strategy != to.Strategy;
    }

    private static QueueRules RulesOf(ClusterImage image, string name, RuleDefaults defaults) =>
        image.GroupOf(name).RulesWith(defaults.Share, defaults.Bounds);

    /// <summary>Another group with a topic's name only reads it, so its rules are not protected.</summary>
    private Refusal? Refuse(string name, Loss loss, string consequence) =>
        GroupConfigTable.Find(loss.Config!) is null
            ? ProtectedNames.Refuse(before, name, consequence)
            : ProtectedNames.Refuse(before.GroupOf(name).Protections, name, consequence);

    private IEnumerable<Loss> Compare(string name, RuleDefaults first, RuleDefaults last)
    {
        List<Loss> losses = [];
        if ((before.FindTopic(name), after.FindTopic(name)) is ({ } old, { } topic))
        {
            TopicSettings settings = last.SettingsOf(topic);
            losses.AddRange(DataLoss.Between(first.SettingsOf(old), settings));
            if (last.RetentionExtension < first.RetentionExtension && settings is { Deletes: true, RetentionMs: >= 0 })
                losses.Add(new("records that only the extension keeps are deleted", Extension));

            // A conversion changes all defaults of the group.
            if ((before.FindQueue(old), after.FindQueue(topic)) is (null, not null) or (not null, null))
                return [.. losses, DataLoss.OfConversion(toQueue: before.FindQueue(old) is null)];
        }

        (QueueRules earlier, QueueRules rules) = (RulesOf(before, name, first), RulesOf(after, name, last));
        losses.AddRange(DataLoss.Between(earlier, rules, routes.HasRoute(rules)));
        if (before.FindQueue(name) is not null && earlier.HasDeadLetters
            && earlier.DeadLetterTopic != rules.DeadLetterTopic
            && after.FindTopic(rules.DeadLetterTopic ?? "") is { } to)
        {
            // A delay leads out of a protection.
            bool allowsDelay = !ProtectedNames.Covering(before, name).Any();
            losses.AddRange(LossesAt(to, allowsDelay ? [name] : null).Select(loss => new Loss(
                $"dead letters go to '{to.Name}', where {loss.Description}", ShareConfigTable.DeadLetterTopic)));
        }

        return losses;

        IEnumerable<Loss> LossesAt(TopicImage target, HashSet<string>? passed)
        {
            bool isDelay = passed is not null && OnlyDelays(target, passed);
            return CompareTargets(earlier.DeadLetterTopic, target, first, last)
                .Where(loss => loss.Config == QueueConfigs.UnusedExpiryMs || !isDelay);
        }

        // A queue only delays a letter if it forwards all that its limits remove, to a target that keeps it.
        bool OnlyDelays(TopicImage target, HashSet<string> passed) =>
            after.FindQueue(target) is { EndsWithClients: false }
            && passed.Add(target.Name) && passed.Count <= MaxDelays
            && RulesOf(after, target.Name, last) is { KeepsFailedRecords: true, DiscardsLoopingLetters: false } delay
            && (delay.DeadLetterTopic is not { } next
                ? routes.ForwardsAll(delay)
                : passed.Contains(next) || after.FindTopic(next) is not { } end || !LossesAt(end, passed).Any());
    }

    /// <summary>What a new dead-letter topic discards, and the old one did not.</summary>
    /// <param name="from">Null for an exchange, whose queues count as keeping everything.</param>
    private IEnumerable<Loss> CompareTargets(string? from, TopicImage to, RuleDefaults first, RuleDefaults last)
    {
        TopicImage? old = from is null ? null : before.FindTopic(from);
        if (from is not null && old is null)
            return [];

        // No protection can cover such a queue.
        if (ProtectedNames.IsExempt(after, to.Name) && (from is null || !ProtectedNames.IsExempt(before, from)))
            return [new("they are deleted when its clients leave")];

        // Retention does not delete a queue's unfinished jobs.
        TopicSettings kept = old is not null && before.FindQueue(old) is null
            ? first.SettingsOf(old)
            : TopicSettings.Default with { RetentionMs = -1 };
        return after.FindQueue(to) is not null
            ? DataLoss.Between(from is null ? new() : RulesOf(before, from, first), RulesOf(after, to.Name, last))
                .Where(loss => loss.Config is ShareConfigTable.RecordTtlMs or QueueConfigs.MaxBacklogRecords
                    or QueueConfigs.Overflow or QueueConfigs.UnusedExpiryMs)
            : DataLoss.Between(kept, last.SettingsOf(to))
                .Where(loss => loss.Config is TopicConfigTable.RetentionMs or TopicConfigTable.RetentionBytes
                    or TopicConfigTable.CleanupPolicy);
    }
}
