using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.Server.Recovery;

/// <summary>After a recovery, adds each lost metadata voter again when a broker with its id has joined.</summary>
internal sealed class VoterRestoration(RecoveryFiles files, IMetadataLog log, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (log is IMetadataVoters quorum && files.TryRead(RecoveryFiles.LostVoters) is { } stored)
        {
            ImmutableArray<BrokerId> lost = RecoveryCodec.DecodeBrokers(stored);
            while (!lost.IsEmpty)
            {
                await Task.Delay(PollInterval, time, cancellation);
                foreach (BrokerId broker in lost.Where(log.Image.IsAlive))
                {
                    VoterOutcome outcome = await quorum.AddAsync(broker, ChangeTimeout, cancellation);
                    if (outcome.Status is VoterStatus.Done or VoterStatus.AlreadyVotes && TrySave(lost.Remove(broker)))
                        lost = lost.Remove(broker);
                }
            }
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation);
    }

    private bool TrySave(ImmutableArray<BrokerId> lost)
    {
        try
        {
            files.Write(RecoveryFiles.LostVoters, RecoveryCodec.Encode(lost));
            return true;
        }
        catch (StorageFullException)
        {
            return false;
        }
    }
}
