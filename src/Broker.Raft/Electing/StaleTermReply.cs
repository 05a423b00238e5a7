using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// Rejects a request from an older term, so that its sender learns the current term (§3.3). Otherwise a stale leader
/// and a replica that returns with a higher term would never converge, because pre-votes do not propagate terms.
/// </summary>
internal static class StaleTermReply
{
    /// <summary>Returns the rejection, or null if this kind of message expects no response.</summary>
    public static RaftMessage? To(in RaftMessage message, Term term)
    {
        MessageKind? reply = message.Kind switch
        {
            MessageKind.Vote => MessageKind.VoteReply,
            MessageKind.Append => MessageKind.AppendReply,
            MessageKind.Heartbeat => MessageKind.HeartbeatReply,
            _ => null,
        };
        return reply is { } kind
            ? new RaftMessage { Kind = kind, To = message.From, Term = term, Rejected = true }
            : null;
    }
}
