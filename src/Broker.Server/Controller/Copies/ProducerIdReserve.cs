using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller.Copies;

/// <summary>
/// Producer ids for the time without a metadata leader. They are allocated in advance and stored in the
/// <see cref="ImageCopy"/>, from which a block is removed durably before any of its ids is issued. Thread-safe.
/// </summary>
internal sealed class ProducerIdReserve(
    ImageCopy copy, ControllerRoute route, MetadataWatch watch, AllocateProducerIds request, TimeProvider time)
{
    public const int Size = 1_000_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private long _blocks;

    /// <summary>Whether no peer has confirmed yet that the data directory is not an older copy.</summary>
    public required Func<bool> MayBeRolledBack { get; init; }

    /// <summary>Whether it has all its ids, and other clusters do not issue them.</summary>
    public bool IsFull =>
        copy.ProducerIds is { Count: >= Size } all && !ProducerIdEra.IsShared(watch.Image, all.First);

    /// <summary>How many blocks this process has taken.</summary>
    public long TakenBlocks => Volatile.Read(ref _blocks);

    /// <summary>Replaces the reserve whenever it is not full and a metadata leader is known.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await watch.UntilAsync(_ => IsDue, Timeout.InfiniteTimeSpan, cancellation);
            if (await route.AskAsync(request with { Count = Size }, Interval, cancellation)
                is { Status: ControllerStatus.Done } reply)
            {
                var range = new ProducerIdRange(reply.FirstProducerId, reply.ProducerIds);
                while (!await copy.ChangeProducerIdsAsync(_ => range).OrCancelledAsync(cancellation))
                    await Task.Delay(Interval, time, cancellation);
            }

            await Task.Delay(Interval, time, cancellation);
        }
    }

    /// <summary>The range is empty if the reserve is, or if the disk fails or hangs.</summary>
    public async Task<ProducerIdRange> TakeBlockAsync(CancellationToken cancellation)
    {
        if (copy.ProducerIds.Count == 0)
            return default;

        ProducerIdRange block = default;
        Task<bool> stored = copy.ChangeProducerIdsAsync(all =>
        {
            (block, ProducerIdRange rest) = Split(all, fromEnd: MayBeRolledBack());
            return rest;
        });
        if (!await stored.WithinAsync(5 * Interval, time, cancellation) || !await stored)
            return default;

        Interlocked.Increment(ref _blocks);
        watch.Nudge();
        return block;
    }

    /// <param name="fromEnd">An older copy of the directory may still list the first blocks, which are in use.</param>
    internal static (ProducerIdRange Block, ProducerIdRange Remainder) Split(ProducerIdRange all, bool fromEnd)
    {
        long taken = Math.Min(all.Count, ProducerIdPlanner.BlockSize);
        long left = all.Count - taken;
        return fromEnd
            ? (new(all.First + left, taken), new(all.First, left))
            : (new(all.First, taken), new(all.First + taken, left));
    }

    private bool IsDue => !IsFull && watch.Leadership.Leader != BrokerId.None;
}
