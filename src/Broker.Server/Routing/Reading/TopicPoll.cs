using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Reading;

/// <summary>One read, or one browse if it has a group. It advances the caller's positions.</summary>
internal sealed class TopicPoll(
    LeaderCalls leaders, CallerAccess access, Destination destination, string? group, ReadPosition[] positions,
    FetchOptions options, RecordDecoder page) : LeaderPoll<LogReadCall, LogReadResult>(leaders, options, page)
{
    // By partition: its place in the positions, and the end of its log once a leader has reported it.
    private readonly Dictionary<int, (int At, long? End)> _known = Enumerable.Range(0, positions.Length)
        .ToDictionary(at => positions[at].Partition, at => (at, default(long?)));

    /// <summary>
    /// A full page still needs the other leaders' end offsets, unless a partition is known to have more.
    /// </summary>
    protected override bool IsDecided =>
        Page.IsFull && _known.Values.Any(each => positions[each.At].Offset < each.End);

    protected override Routed<Destination> Find() =>
        group is not null && access.AuthorizeGroup(AclOperation.Read, group) is { } denial
            ? denial
            : access.Refresh(destination, AclOperation.Read);

    protected override LogReadCall Plan(Destination topic) => group is null
        ? new ReadCall(access.Authorized, topic.Id, [.. positions], Options.ReadCommitted)
        : new BrowseCall(access.Authorized, topic.Id, [.. positions], Options.ReadCommitted, group);

    protected override async ValueTask TakeAsync(BrokerId leader, LogReadCall call, LogReadResult part)
    {
        int at = _known[part.Index].At;
        long before = positions[at].Offset;
        bool skips = Options.SkipsDeleted || group is not null;
        long next = skips ? Math.Max(before, part.Start) : before;
        if (part.Error == ErrorCode.None)
        {
            (next, string? failure) = await Page.AddAsync(call, part, next);
            if (failure is not null)
                Error ??= new(ErrorCode.InvalidRecord, $"Offset {next} of {NameOf(part)} is unreadable: {failure}.");
        }
        else if (part.Error != ErrorCode.OffsetOutOfRange)
        {
            Error ??= part.Failure! with { Message = $"{NameOf(part)}: {part.Failure!.Message}" };
            return;
        }
        else if (next == before)
        {
            string range = part.Start < 0 ? "" : $", whose range is {part.Start} to {part.End}";
            Error ??= new(part.Error, $"Offset {before} is outside {NameOf(part)}{range}.");
            return;
        }

        (positions[at].Offset, _known[part.Index]) = (next, (at, part.End));
        HasSkipped |= next > before && next < part.End;
    }

    protected override FetchResult Complete(FetchResult result) => result with
    {
        IsCaughtUp = Unavailable.Count == 0 && _known.Values.All(each => positions[each.At].Offset >= each.End),
        Unavailable = [.. Unavailable],
    };

    private TopicPartition NameOf(PartResult part) => new(destination.Name, part.Index);
}
