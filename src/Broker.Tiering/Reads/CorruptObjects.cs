using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Reads;

/// <summary>The corrupt or missing objects that readers have met, for the log and for health. Thread-safe.</summary>
/// <param name="isHosted">Whether a partition still has a replica on this broker.</param>
internal sealed partial class CorruptObjects(Func<PartitionId, bool> isHosted, TimeProvider time, ILogger logger)
{
    private const int MaxObjects = 100;

    private static readonly TimeSpan Expiry = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<DownloadKey, (string Message, long LastRead)> _found = [];

    public void Report(in DownloadKey key, string message)
    {
        lock (_gate)
        {
            bool isNew = !_found.ContainsKey(key);
            if (isNew && _found.Count == MaxObjects)
                return;
            _found[key] = (message, time.GetTimestamp());
            if (!isNew)
                return;
        }

        LogCorrupt(logger, key.Log.Id, key.Entry.First, key.Entry.Next - 1, message);
    }

    /// <summary>The download has succeeded after all.</summary>
    public void Clear(in DownloadKey key)
    {
        lock (_gate)
            _found.Remove(key);
    }

    public void Expire()
    {
        lock (_gate)
        {
            foreach ((DownloadKey key, (_, long lastRead)) in _found)
            {
                if (!isHosted(key.Log.Id) || key.Entry.Next <= key.Log.LogStart
                    || time.GetElapsedTime(lastRead) >= Expiry)
                {
                    _found.Remove(key);
                }
            }
        }
    }

    public PartitionId[] Partitions()
    {
        lock (_gate)
            return [.. _found.Keys.Select(key => key.Log.Id)];
    }

    /// <summary>The health message, or null.</summary>
    public string? Describe()
    {
        lock (_gate)
        {
            return _found.Count == 0 ? null
                : $"{_found.Keys.DistinctBy(key => (key.Log, key.Entry)).Count()} remote object(s) cannot be read; "
                    + $"restore them, or delete their records. {_found.Values.First().Message}";
        }
    }

    [LoggerMessage(
        LogLevel.Error,
        "{Partition}: reads of offsets {First} to {Last} may fail until their object is restored. {Problem}")]
    private static partial void LogCorrupt(
        ILogger logger, PartitionId partition, Offset first, Offset last, string problem);
}
