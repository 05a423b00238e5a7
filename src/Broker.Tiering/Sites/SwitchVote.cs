using System.Globalization;
using Broker.Replication;

namespace Broker.Tiering.Sites;

/// <summary>A broker's response to a record of a switch.</summary>
internal enum SwitchResponse
{
    /// <summary>It is unreachable, has no site, or has a newer record.</summary>
    Absent,

    /// <summary>It leads a partition with uncommitted records, or is still opening its replicas.</summary>
    Lagging,

    Done,

    /// <summary>It has voted for the promotion. With Done, a leader of release 1.4.0 would erase the disks.</summary>
    Prepared,
}

/// <param name="Number">The broker's newest record, which a response of Done or Prepared is about.</param>
internal sealed record SwitchVote(SwitchResponse Response, long? Number = null)
{
    public static PeerCodec<SwitchVote> Codec { get; } =
        new(vote => PeerCodec.Text.Encode(vote.Format()), body => Parse(PeerCodec.Text.Decode(body)));

    private static SwitchVote Parse(string text) => text.Split(' ') switch
    {
        [""] => new(SwitchResponse.Absent),
        ["lagging"] => new(SwitchResponse.Lagging),
        [var number] => new(SwitchResponse.Done, long.Parse(number, CultureInfo.InvariantCulture)),
        [var number, "unproven"] => new(SwitchResponse.Prepared, long.Parse(number, CultureInfo.InvariantCulture)),
        _ => throw new FormatException("It is not a vote."),
    };

    private string Format() => Response switch
    {
        SwitchResponse.Lagging => "lagging",
        SwitchResponse.Prepared => $"{Number} unproven",
        _ => $"{Number}",
    };
}
