using Broker.Metadata;
using Broker.Replication;
using Broker.Tiering.Backups;

namespace Broker.Tiering.TopicRestores;

/// <summary>Keeps the point that was read last, which all partitions of a restore share. Thread-safe.</summary>
internal sealed class PointCache(BackupArchive archive)
{
    private readonly Turns _turn = new(1);
    private (BackupPoint Point, ClusterImage Image)? _last;

    public async Task<(BackupPoint Point, ClusterImage Image)> ReadAsync(long number, CancellationToken cancellation)
    {
        using var turn = await _turn.EnterAsync(cancellation);
        if (_last?.Point.Number != number)
        {
            BackupPoint point = await archive.ReadPointAsync(number, cancellation);
            _last = (point, point.DecodeImage());
        }

        return _last.Value;
    }
}
