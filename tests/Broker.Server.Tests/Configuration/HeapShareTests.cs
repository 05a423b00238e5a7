using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class HeapShareTests
{
    private const string Header =
        "| use | share of the heap | under memory pressure | at the limit |\n|---|---|---|---|\n";

    [Fact]
    public void The_manual_has_the_table_of_the_code()
    {
        string table = Header + string.Concat(
            from property in typeof(HeapShare).GetProperties()
            where property.PropertyType == typeof(HeapShare)
            orderby property.MetadataToken
            select RowOf((HeapShare)property.GetValue(null)!));
        string page = RepositoryFiles.Read("docs", "internals", "buffers.md");
        int start = page.IndexOf(Header, StringComparison.Ordinal);
        string recorded = page[start..(page.IndexOf("\n\n", start, StringComparison.Ordinal) + 1)];
        if (Environment.GetEnvironmentVariable("BROKER_RECORD_CONTRACTS") == "1")
            RepositoryFiles.Write(page.Replace(recorded, recorded = table), "docs", "internals", "buffers.md");

        Assert.True(table == recorded, "Run this test with BROKER_RECORD_CONTRACTS=1 to rewrite buffers.md.");
    }

    [Theory]
    [InlineData(16L << 20, 2 << 20)]
    [InlineData(384L << 20, 16 << 20)]
    [InlineData(long.MaxValue, 1 << 30)]
    public void A_share_has_a_floor_and_a_cap(long heap, int bytes) =>
        Assert.Equal(bytes, HeapShare.TransientQueues.Of(new(heap, 1024)));

    private static string RowOf(HeapShare share)
    {
        string cap = share.MaxBytes == HeapShare.Uncapped ? "" : $", at most {(share.MaxBytes + 1) / 1048576.0:0} MiB";
        string pressure = share.Shrinks == 1 ? "stays" : $"shrinks to 1/{share.Shrinks}";
        return $"| {share.Use} | 1/{share.Divisor}{cap} | {pressure} | {share.AtLimit} |\n";
    }
}
