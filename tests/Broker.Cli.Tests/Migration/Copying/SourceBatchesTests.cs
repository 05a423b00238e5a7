using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Workflows.Migration.Copying;
using Xunit;

namespace Broker.Cli.Tests.Migration.Copying;

/// <summary>
/// A log is written as its batches: <c>3ab</c> has the records a and b from offset 3, <c>3ab/7</c> is of producer 7's
/// transaction, and <c>5+/7</c> and <c>5-/7</c> commit and abort it. A dot is a record that compaction has removed.
/// </summary>
public sealed class SourceBatchesTests
{
    [Theory]
    [InlineData("0ab 2c", "", 0, 0, "0ab 2c")]
    [InlineData("0a/7 1+/7 2b/7 3-/7 4c/7 5+/7", "7@2", 0, 0, "0a 1... 4c 5.")]
    [InlineData("0a/7 1b/8 2-/7 3+/8 4c/7 5-/7 6d/7", "7@4 7@0", 0, 0, "0. 1b 2.... 6d")]
    [InlineData("4c/7 5-/7 6d", "7@0", 4, 4, "4.. 6d")]
    [InlineData("3ab 5c", "", 0, 4, "0... 3ab 5c")]
    [InlineData("3ab 5c", "", 3, 4, "3ab 5c")]
    [InlineData("2a 5b", "", 2, 2, "2a 3.. 5b gap")]
    [InlineData("2a.b", "", 2, 2, "2a.b gap")]
    [InlineData("2.. 4a", "", 2, 2, "2.. 4a gap")]
    [InlineData("0a 5b", "", 0, 0, "0a 1.... 5b")]
    [InlineData("5a", "", 2, 5, "2... 5a trimmed")]
    [InlineData("", "", 0, 9, "0.........")]
    [InlineData("", "", 7, 9, "7.. trimmed")]
    [InlineData("", "", 2, 5, "")]
    public void Committed_batches_keep_their_offsets(string log, string aborts, long end, long from, string expected)
    {
        SourceBatches batches = SourceBatches.Of(Fetched(log, aborts), end, from);

        string[] flags = [batches.HasGap ? "gap" : "", batches.IsTrimmed ? "trimmed" : ""];
        Assert.Equal(expected, string.Join(' ', batches.Batches.Select(TextOf).Concat(flags).Where(at => at != "")));
    }

    [Theory]
    [InlineData("5a", false)]
    [InlineData("2... 5a", false)]
    [InlineData("6a", true)]
    public void Offsets_that_a_recovery_skipped_hide_no_tombstone(string log, bool hasGap) =>
        Assert.Equal(hasGap, SourceBatches.Of(Fetched(log), 2, 2, OffsetGaps.None.With(new(2, 5))).HasGap);

    [Fact]
    public void A_gap_may_exceed_what_one_batch_can_span()
    {
        SourceBatches batches = SourceBatches.Of(Fetched("5000000000a"), 0, 5_000_000_000);

        Assert.Equal((4, 5_000_000_001), (batches.Batches.Count, batches.End));
    }

    [Fact]
    public void A_partial_batch_waits_for_the_next_fetch()
    {
        FetchResponse.PartitionData data = Fetched("0a 1b");
        byte[] bytes = data.Records.Memory.ToArray();
        for (int length = 0; length < bytes.Length; length++)
        {
            data.Records = bytes[..length];
            Assert.Equal(length < bytes.Length / 2 ? 0 : 1, SourceBatches.Of(data, 0, 0).End);
        }
    }

    [Fact]
    public void A_batch_across_the_copys_end_and_an_old_format_are_reported()
    {
        Assert.Contains(
            "different", Assert.Throws<InvalidDataException>(() => SourceBatches.Of(Fetched("0ab"), 1, 1)).Message);
        FetchResponse.PartitionData old = new() { Records = Enumerable.Repeat((byte)1, 30).ToArray() };
        Assert.Contains("format 1", Assert.Throws<InvalidDataException>(() => SourceBatches.Of(old, 0, 0)).Message);
    }

    [Theory]
    [InlineData("0ab", "", "0ab", true)]
    [InlineData("0ab/7", "", "0ab", true)]
    [InlineData("0.b", "", "0ab", true)]
    [InlineData("0..", "", "0ab", null)]
    [InlineData("2c", "", "0ab", null)]
    [InlineData("1+/7", "", "1.", true)]
    [InlineData("1x/7", "7@1", "1.", true)]
    [InlineData("0ac", "", "0ab", false)]
    [InlineData("0ab", "", "0.b", false)]
    [InlineData("0abc", "", "0ab", false)]
    [InlineData("1b", "", "1.", false)]
    [InlineData("1+/7", "", "1b", false)]
    [InlineData("1b/7", "7@1", "1b", false)]
    [InlineData("1+/7", "", "0..", false)]
    public void The_last_batch_may_differ_only_by_compaction(string source, string aborts, string copy, bool? same) =>
        Assert.Equal(same, TailCheck.Matches(Fetched(source, aborts), Fetched(copy), end: 2));

    private static FetchResponse.PartitionData Fetched(string log, string aborts = "")
    {
        FetchResponse.PartitionData data = new()
        {
            HighWatermark = 9,
            LastStableOffset = 9,
            AbortedTransactions = [],
            Records = log.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(BatchOf).ToArray(),
        };
        foreach (string[] abort in aborts.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(at => at.Split('@')))
            data.AbortedTransactions.Add(new() { ProducerId = new(Number(abort[0])), FirstOffset = Number(abort[1]) });
        return data;
    }

    private static long Number(string text) => long.Parse(text, provider: null);

    // Its timestamps are its base offset.
    private static byte[] BatchOf(string text)
    {
        string[] parts = text.Split('/');
        string digits = string.Concat(parts[0].TakeWhile(char.IsDigit)), records = parts[0][digits.Length..];
        (long offset, ProducerId? producer) =
            (Number(digits), parts is [_, var id] ? new ProducerId(Number(id)) : null);
        byte[] batch = records is "+" or "-"
            ? new TransactionMarker(records == "+", 0).ToBatch(producer!.Value, 0, offset)
            : DataOf(records, offset, producer);
        RecordBatchStamp.Stamp(batch, new(offset), Term.Zero);
        return batch;
    }

    private static byte[] DataOf(string records, long timestamp, ProducerId? producer)
    {
        using RecordBatchBuilder builder = new();
        foreach (char value in records)
            builder.Append(timestamp, null, [(byte)value]);
        ReadOnlyMemory<byte> whole = builder.Build(producer, 0, 0, isTransactional: producer is not null);
        using RecordBatchReader reader = new();
        using RecordBatchCleaner cleaner = new();
        reader.Open(whole);
        cleaner.Begin(null);
        while (reader.TryRead(out RecordView record))
        {
            if (record.Value[0] != '.')
                cleaner.Keep(reader, record);
        }

        return cleaner.Build(whole.Span).ToArray();
    }

    private static string TextOf(ReadOnlyMemory<byte> batch)
    {
        using RecordBatchReader reader = new();
        reader.Open(batch);
        char[] records = [.. new string('.', reader.Header.LastOffsetDelta + 1)];
        while (reader.TryRead(out RecordView record))
            records[record.OffsetDelta] = (char)record.Value[0];
        return $"{reader.Header.BaseOffset}{new string(records)}";
    }
}
