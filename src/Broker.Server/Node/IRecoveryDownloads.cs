using Broker.Server.Recovery;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>The extension that takes partitions from the backup during a recovery.</summary>
internal interface IRecoveryDownloads
{
    /// <summary>Called while no replica runs. Repeatable after a failure or a crash.</summary>
    /// <param name="download">Null only undoes an interrupted download.</param>
    /// <exception cref="IOException">The store has failed, unless it is a <see cref="StorageException"/>.</exception>
    Task DownloadAsync(RecoveryDownload? download, DownloadHost host, CancellationToken stop);
}

/// <summary>What a survivor offers to its <see cref="IRecoveryDownloads"/>.</summary>
/// <param name="Starting">Gets the size of each partition before its download.</param>
/// <param name="Note">Gets what a partition lacks, and which surviving logs were replaced.</param>
internal sealed record DownloadHost(
    DataDirectory Directory, NodeStorage Storage, Action<long> Starting, Action<string> Note);
