using System.Buffers;
using System.Globalization;
using System.Text;
using Broker.Client;
using Broker.Workflows.Migration.Records;

namespace Broker.Cli.Tests.Migration.Records;

internal sealed record MemoryLog(Fingerprint[] Records, long Start, long End) : RecordLog(Start, End, End)
{
    /// <summary>
    /// Each word takes an offset: <c>_</c> was deleted from the start, <c>.</c> is a marker or a gap, <c>a3</c> has key
    /// a and timestamp 3, and <c>A3</c> is such a tombstone. <c>?3</c> has no key. Timestamps below 3 have expired.
    /// </summary>
    public static MemoryLog Parse(string text, bool isCompacted = false)
    {
        string[] words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Fingerprint[] records = [.. words.Index().Where(each => each.Item is not ("_" or ".")).Select(Of)];
        return new(records, words.Count(word => word == "_"), words.Length)
        {
            IsCompacted = isCompacted,
            ExpiredBefore = 3,
            TombstonesExpiredBefore = isCompacted ? 3 : long.MinValue,
        };
    }

    public static LogPair Pair(string source, string target, bool isCompacted = false) =>
        new(Parse(source, isCompacted), Parse(target, isCompacted));

    public static Func<Task<MirrorPosition?>> At(long offset, long time = 0) =>
        () => Task.FromResult<MirrorPosition?>(new(offset, time));

    protected override IAsyncEnumerable<Fingerprint> Fetch(long from, long to) =>
        Records.Where(each => each.Offset >= from && each.Offset < to).ToAsyncEnumerable();

    protected override Task<long> LookUpAsync(long timestamp) =>
        Task.FromResult(Array.Find(Records, each => each.Timestamp >= timestamp)?.Offset ?? End);

    private static Fingerprint Of((int Offset, string Word) at)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(at.Word[1..], CultureInfo.InvariantCulture));
        byte[]? key = at.Word[0] == '?' ? null : Encoding.UTF8.GetBytes(at.Word[..1].ToUpperInvariant());
        ConsumedRecord record = new(default, new(at.Offset), time, key, char.IsUpper(at.Word[0]) ? null : [], []);
        return Fingerprint.Of(record, hashesKey: true, new ArrayBufferWriter<byte>());
    }
}
