using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.TopicRestores;

/// <summary>What a topic restore does about a missing or corrupt object. An outage always throws.</summary>
/// <param name="skipped">Gets the error of each accepted loss.</param>
internal sealed class LossPolicy(bool accepts, Action<string> skipped)
{
    /// <summary>Reports the transactions that are left out because of a lost object.</summary>
    public void Report(RestoreLoss loss) => skipped(loss.Describe("The partition"));

    /// <summary>Returns the default value for an accepted loss.</summary>
    public async Task<T?> ReadAsync<T>(Task<T> read)
    {
        try
        {
            return await read;
        }
        catch (IOException failure) when (NeededObject.IsLoss(failure))
        {
            if (!accepts)
            {
                throw new BackupException(
                    $"{failure.Message.TrimEnd('.')}. Put it back, or start over with --accept-data-loss.", failure);
            }

            skipped(failure.Message);
            return default;
        }
    }
}
