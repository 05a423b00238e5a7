using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Tests.Backups;

public sealed class ChunkPlanTests
{
    private static readonly Term One = new(1);

    [Fact]
    public void Chunks_that_are_deleted_or_from_another_history_are_dropped()
    {
        LogChunk[] uploaded = [Chunk(1, 9), Chunk(10, 19), Chunk(20, 29) with { LastTerm = new(7) }, Chunk(30, 99)];

        List<LogChunk> kept = ChunkPlan.Keep(uploaded, new(15), new(50), _ => One);

        Assert.Equal([uploaded[1]], kept);
        Assert.Equal([(new(20), new(50))], ChunkPlan.Gaps(kept, new(15), new(50)));
    }

    [Fact]
    public void Gaps_before_between_and_after_chunks_are_found() => Assert.Equal(
        [(new(1), new(4)), (new(10), new(11)), (new(21), new(21))],
        ChunkPlan.Gaps([Chunk(5, 9), Chunk(12, 20)], new(1), new(21)));

    [Fact]
    public void A_week_of_small_writes_needs_few_chunks_and_few_repeated_uploads()
    {
        const int Points = 20_000;
        List<LogChunk> chunks = [];
        long uploaded = 0;
        for (int last = 1; last <= Points; last++)
        {
            chunks = ChunkPlan.Keep(chunks, new(1), new(last), _ => One);
            (LogIndex first, LogIndex end) = Assert.Single(ChunkPlan.Gaps(chunks, new(1), new(last)));
            chunks.Add(Chunk(first.Value, end.Value));
            uploaded += end - first + 1;
            Assert.InRange(chunks.Count, 1, 30);
        }

        Assert.InRange(uploaded, Points, 12 * Points);
    }

    private static LogChunk Chunk(long first, long last) =>
        new(new(first), new(last), One, new BackupObject(1, Guid.Empty, 100 * (int)(last - first + 1), 0));
}
