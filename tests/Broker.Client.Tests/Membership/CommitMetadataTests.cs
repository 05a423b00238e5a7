using Broker.Client.Membership;
using Xunit;

namespace Broker.Client.Tests.Membership;

public sealed class CommitMetadataTests
{
    [Fact]
    public void Offsets_within_the_size_limit_survive_a_round_trip()
    {
        string text = new CommitMetadata(3, [5, 11, 18, 24_009, 24_010]).Format(new(10));
        CommitMetadata parsed = CommitMetadata.Parse(text, new(10));

        Assert.InRange(text.Length, 1, 4096);
        Assert.Equal(3, parsed.InitialPartitions);
        Assert.Equal([11, 18, 24_009], parsed.Completed);
    }

    [Theory]
    [InlineData("")]
    [InlineData("other:10:3:Ag==")]
    [InlineData("broker-sdk/1:9:3:Ag==")]
    [InlineData("broker-sdk/1:10:3:A?")]
    public void Foreign_or_displaced_metadata_skips_nothing(string text) =>
        Assert.Empty(CommitMetadata.Parse(text, new(10)).Completed);
}
