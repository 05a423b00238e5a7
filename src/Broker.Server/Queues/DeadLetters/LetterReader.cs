using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.State;
using Broker.Storage;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>Reads a share-partition's pending records from its log, as one batch of dead letters.</summary>
internal sealed class LetterReader(SharePartition share, QueueResources resources)
{
    private const int ReadBytes = 1 << 20;

    public async Task<LetterRead> ReadAsync(
        LetterSelection selection, ClusterImage image, QueueRules config, RecordClassifier? selector)
    {
        (RangeMap<RecordState> pending, long first) = (selection.Letters, selection.First);
        long now = resources.Deadlines.Time.GetUtcNow().ToUnixTimeMilliseconds();
        RangeMap<WorkerError> errors;
        using (share.Enter(out DeliveryMachine? machine))
            errors = machine?.Ledger.Errors.Clone() ?? new();
        var batch = new DeadLetterBatch(new(share.Topic, share.Store.Id.Index), share.Group, pending, now)
        {
            Errors = errors,
            Selection = selector,
            AtHopLimit = LoopActionOf(image, config),
            HopLimit = config.DeadLetterTopic == share.Topic ? 0 : DeadLetterBatch.MaxHops,
        };
        byte[]? bytes;
        using (var read = new LogSlices())
        {
            FetchOutcome outcome =
                await share.Reader.ReadOrDownloadAsync(first, pending.Length > 1 ? ReadBytes : 1, read);
            if (outcome.Download is not null || outcome.Message is not null)
            {
                string cause = outcome.Message ?? $"Offset {first} is still being downloaded from remote storage.";
                return new(Error: cause, UnreadableEnd: outcome.UnreadableEnd.Value);
            }

            if (outcome.Fault != PartitionFault.None || read.NextOffset.Value <= first)
                return new(Error: $"Offset {first} cannot be read ({outcome.Fault}).");
            try
            {
                bytes = await resources.Decompression.RunAsync(
                    () => batch.Build(read, config.CopiesDeadLetters, resources.Limits));
            }
            catch (UncopiedLetterException failure)
            {
                return new(Error: failure.Message, UnreadableEnd: Math.Max(failure.End, first + 1));
            }
        }

        // The config decides which records finish without a copy of their content.
        if (batch.Lost.Count > 0 || batch.Looping > 0 || selector is not null)
        {
            if (await AwaitRulesAsync() is { } pause)
                return new(Error: pause);
            if (share.Config != config || SelectorOf(resources.Cluster.Image) != SelectorOf(image))
                return default;
        }

        return new(batch, bytes);
    }

    /// <summary>A durable subscription's selector. Null if it has none, or this broker's may be outdated.</summary>
    public RecordClassifier? SelectionOf(ClusterImage image, QueueRules config) =>
        SelectorOf(image) is { Length: > 0 } text
        && !share.MayHaveStaleConfig && resources.TypedProperties is { } typed
            ? new(config, new(Selector.Parse(text), typed))
            : null;

    /// <summary>The queue's NAME.dlq, if it ends a loop, and the user who set the loop up may write to it.</summary>
    public TopicImage? FindLoopEnd(ClusterImage image) =>
        image.FindQueue(share.Store.Id.Topic) is { DefaultDeadLetters: { } own } && share.Kind.OwnsRecords
        && EndsLoop(own.Name) && resources.DeadLetters.MayDivert(share.Group, own.Name, image)
            ? own
            : null;

    /// <summary>Returns null once the config is known to be current, or else the reason.</summary>
    public async ValueTask<string?> AwaitRulesAsync()
    {
        if (!share.IsReplicated)
            return null;
        await resources.Discards.WaitAsync(share.Store.Id, CancellationToken.None);
        return resources.Discards.Allows(share.Store.Id) || resources.Discards.Obstacle is not { } obstacle
            ? null
            : $"Discarding is paused, because {obstacle}.";
    }

    private LoopAction LoopActionOf(ClusterImage image, QueueRules config) =>
        config.DeadLetterTopic is not { } target ? LoopAction.Write
        : config.DiscardsLoopingLetters ? LoopAction.Discard
        : EndsLoop(target) ? LoopAction.Write
        : FindLoopEnd(image) is null ? LoopAction.Hold
        : LoopAction.Divert;

    /// <summary>The own group of such a topic keeps the letters that fail again.</summary>
    private bool EndsLoop(string topic) => resources.Cluster.Image.GroupOf(topic).Kind.HoldsDeadLetters;

    private string? SelectorOf(ClusterImage image) =>
        image.ConfigsOfGroup(share.Group).GetValueOrDefault(SubscriptionConfigs.Selector);
}

/// <param name="Batch">Null after an error, or if the config has changed and the read must be repeated.</param>
/// <param name="Bytes">Null if there is nothing to write.</param>
/// <param name="UnreadableEnd">The error concerns only the letters below this offset, if there are any.</param>
internal readonly record struct LetterRead(
    DeadLetterBatch? Batch = null, byte[]? Bytes = null, string? Error = null, long UnreadableEnd = 0);
