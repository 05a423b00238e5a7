using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The rules that every message obeys, whatever the state of its sender and receiver. A message that breaks one is its
/// sender's fault, so the owner must refuse it instead of passing it to the core.
/// </summary>
internal static class MessageRules
{
    /// <summary>Returns the first rule that the message breaks, or null.</summary>
    public static string? FindBroken(in RaftMessage message) => message.Kind switch
    {
        _ when !IsInRange(message) => "Indexes and terms are neither negative nor about to overflow",
        MessageKind.Append when message.LastIndex < message.PrevIndex => "An append does not end before it starts",
        MessageKind.Append when message.HasEntries && message.EntriesTerm < message.PrevTerm =>
            "Terms never decrease along a log",
        MessageKind.Append or MessageKind.BeginAnew
            when message.EntriesTerm > message.Term || message.PrevTerm > message.Term =>
            "No entry has a later term than its sender",
        MessageKind.Append when message.PrevIndex == LogIndex.Zero && message.PrevTerm != Term.Zero =>
            "No term precedes the first entry",
        MessageKind.AppendReply or MessageKind.HeartbeatReply when message.Match > message.LastIndex =>
            "A follower acknowledges only entries that match the leader's",
        < MessageKind.PreVote or > MessageKind.BeginAnew => "A message has a known kind",
        _ => null,
    };

    private static bool IsInRange(in RaftMessage message) =>
        (message.PrevIndex.Value | message.LastIndex.Value | message.Commit.Value | message.Match.Value
            | message.HintIndex.Value) is >= 0 and <= long.MaxValue / 2
        && (message.Term.Value | message.PrevTerm.Value | message.EntriesTerm.Value | message.HintTerm.Value) >= 0
        && message.Term.Value < int.MaxValue;
}
