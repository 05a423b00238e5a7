using Broker.Model;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Uploads;

/// <summary>
/// Schedules the sweeps of one partition, or of the deleted topics. Each sweep deletes what the previous one found, a
/// grace period later. The findings are kept in the store, so that the wait survives restarts and leader changes. One
/// caller at a time.
/// </summary>
/// <param name="store">Must not read from an origin, whose waits do not apply to this prefix.</param>
internal sealed class Cleanup(IObjectStore store, string key, GracePeriod grace)
{
    private Garbage? _found;
    private Func<bool>? _isOver;
    private bool _isRequested;
    private bool _isStored;

    /// <summary>Poll it during the wait.</summary>
    public bool IsDue => _isOver?.Invoke() ?? _isRequested;

    /// <summary>There may be new garbage.</summary>
    public void Request() => _isRequested = true;

    /// <param name="sweep">Deletes the earlier findings, and returns the new ones. Either may be null.</param>
    /// <exception cref="IOException">The store failed. The call can be repeated.</exception>
    public async Task RunAsync(
        ClusterId cluster, Func<Garbage?, Task<Garbage?>> sweep, CancellationToken cancellation)
    {
        if (_isOver is null && await TryResumeAsync(cluster, cancellation))
            return;

        Garbage? found = await sweep(_found);
        if (found is not null)
        {
            byte[] bytes = new Record(cluster, await grace.MarkAsync(store, cancellation), found).ToBytes();
            _isStored = true;
            (await store.PutAsync(key, bytes, cancellation)).ThrowIfFailed();
        }
        else if (_isStored)
        {
            (await store.DeleteAsync(key, cancellation)).ThrowIfFailed();
            _isStored = false;
        }

        // A failed upload can take effect late, so a request gets a second sweep even if the first found nothing.
        (_found, _isOver, _isRequested) = (found, found is not null || _isRequested ? grace.Begin() : null, false);
    }

    private async Task<bool> TryResumeAsync(ClusterId cluster, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await store.GetAsync(key, cancellation);
        _isStored = read.Status != StoreStatus.NotFound;
        if (!_isStored || Record.Read(key, read.OrThrow()) is not { } record || record.Cluster != cluster
            || await grace.ResumeAsync(record.Began, cancellation) is not { } isOver)
        {
            return false;
        }

        (_found, _isOver) = (record.Found, isOver);
        return true;
    }

    private sealed record Record(ClusterId Cluster, GraceMark Began, Garbage Found)
    {
        /// <summary>Null if it is corrupt. The wait then starts again.</summary>
        public static Record? Read(string key, byte[] bytes)
        {
            try
            {
                return ObjectTrailer.Open(key, bytes, ObjectTrailer.Read(key, bytes).Checksum, Parse);
            }
            catch (CorruptObjectException)
            {
                return null;
            }
        }

        public byte[] ToBytes() => ObjectTrailer.Seal(Write, out _);

        private static Record Parse(BinaryReader from)
        {
            Span<byte> cluster = stackalloc byte[16];
            from.BaseStream.ReadExactly(cluster);
            var began = new GraceMark(from.ReadInt64(), from.ReadInt64());
            List<long> ids = [];
            for (int left = from.ReadInt32(); left > 0; left--)
                ids.Add(from.ReadInt64());
            return new Record(new ClusterId(new Guid(cluster)), began, new Garbage([.. ids])
            {
                Lineage = from.ReadUInt64(),
                Version = from.ReadInt64(),
                Start = new Offset(from.ReadInt64()),
            });
        }

        private void Write(BinaryWriter into)
        {
            into.Write(Cluster.Value.ToByteArray());
            into.Write(Began.Time);
            into.Write(Began.LatestPoint);
            into.Write(Found.Ids.Length);
            foreach (long id in Found.Ids)
                into.Write(id);
            into.Write(Found.Lineage);
            into.Write(Found.Version);
            into.Write(Found.Start.Value);
        }
    }
}
