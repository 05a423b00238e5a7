using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>
/// The result of a change, or of one item of a batch. Every other form of an error converts to it with its cause, so
/// pass an error whole, not its code and message.
/// </summary>
/// <param name="Message">Null stands for the code's standard text.</param>
internal readonly record struct ChangeResult(ErrorCode Code, string? Message)
{
    public static ChangeResult NoLeader => (ErrorCode.RequestTimedOut, "The metadata quorum has no reachable leader.");

    /// <summary>The controller's result; null if the item was rejected before it got there.</summary>
    public TopicAnswer? Decision { get; init; }

    public ErrorCause? Cause { get; init; }

    public string Text => Message ?? ErrorText.MessageFor(Code);

    public bool IsAtTeamLimit => Cause?.Reason == RefusalReason.TeamLimit;

    public static implicit operator ChangeResult(ErrorCode code) => new(code, null);

    public static implicit operator ChangeResult((ErrorCode Code, string? Message) result) =>
        new(result.Code, result.Message);

    public static implicit operator ChangeResult(Refusal? refusal) =>
        refusal is null ? default : new(RefusalCode.Of(refusal.Reason), refusal.Message) { Cause = refusal.ToCause() };

    public static implicit operator ChangeResult((ControllerFault Fault, Refusal? Refusal) reply) => reply.Fault switch
    {
        ControllerFault.None => default(ChangeResult),
        ControllerFault.Refused => reply.Refusal,
        ControllerFault.Unconfirmed => (RefusalCode.Unconfirmed, reply.Refusal!.Message),
        ControllerFault.TimedOut => (
            ErrorCode.RequestTimedOut,
            "The change is committed, but did not take effect on all brokers before the timeout."),
        _ => NoLeader,
    };

    public static ChangeResult Of(TopicAnswer decision) =>
        (ChangeResult)(decision.Fault, decision.Refusal) with { Decision = decision };

    /// <summary>Without the names that the caller may not describe, in a protection or a collision of names.</summary>
    public ChangeResult For(in CallContext call, Authorizer authorizer) =>
        Code is ErrorCode.PolicyViolation or ErrorCode.InvalidTopicException && Message is not null
            ? this with { Message = authorizer.Redact(call, Message) }
            : this;

    /// <summary>Submits the items that pass validation together, and returns one result per item, in order.</summary>
    public static async Task<ChangeResult[]> OfBatchAsync<T>(
        IReadOnlyList<T> items,
        Func<T, ChangeResult?> validate,
        Func<ImmutableArray<T>, Task<ImmutableArray<TopicAnswer>>> submit)
    {
        var results = new ChangeResult[items.Count];
        List<int> valid = [];
        for (int i = 0; i < items.Count; i++)
        {
            if (validate(items[i]) is { } error)
                results[i] = error;
            else
                valid.Add(i);
        }

        ImmutableArray<TopicAnswer> decisions = valid.Count == 0 ? [] : await submit([.. valid.Select(i => items[i])]);
        for (int i = 0; i < decisions.Length; i++)
            results[valid[i]] = Of(decisions[i]);
        return results;
    }
}
