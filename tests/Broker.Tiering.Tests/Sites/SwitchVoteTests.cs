using System.Text;
using Broker.Tiering.Sites;

namespace Broker.Tiering.Tests.Sites;

public sealed class SwitchVoteTests
{
    [Theory]
    [InlineData("", "Absent", null)]
    [InlineData("lagging", "Lagging", null)]
    [InlineData("12", "Done", 12L)]
    [InlineData("12 unproven", "Prepared", 12L)]
    public void A_vote_has_the_bytes_of_release_1_4_0(string text, string response, long? number)
    {
        SwitchVote vote = new(Enum.Parse<SwitchResponse>(response), number);
        byte[] bytes = Encoding.UTF8.GetBytes(text);

        Assert.Equal(vote, SwitchVote.Codec.Decode(bytes));
        Assert.Equal(bytes, SwitchVote.Codec.Encode(vote).ToArray());
    }
}
