using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Finds the groups, other than a queue's own, that have not read all records of a topic that is deleted with the
/// queue. The caller authorizes. Thread-safe.
/// </summary>
internal sealed class UnreadRecords(ITopicReaders readers, QueueContents contents)
{
    /// <summary>The first such group, and the records that it has left; null if there is none.</summary>
    public async Task<(string Group, long Count)?> FindAsync(CallContext call, string queue, TopicImage topic)
    {
        LetterRange[] logs = await contents.FindRangesAsync(call, topic);
        if (logs.All(log => log.Length == 0))
            return null;

        // The other checks of a deletion cover these groups.
        string[] own = [queue, topic.Name, Redriver.IdOf(queue)];
        TopicReaders found = (await readers.FindAsync([topic], call.Timeout / 3, call.Cancellation))?[topic.Name]
            ?? throw new AdminException(
                ErrorCode.CoordinatorNotAvailable,
                $"a group coordinator is unavailable, so the readers of '{topic.Name}' are unknown; try again");
        foreach (string group in found.ShareGroups.Except(own).Order(StringComparer.Ordinal))
        {
            if (await contents.CountJobsAsync(call, group, topic) is > 0 and long jobs)
                return (group, jobs);
        }

        foreach (string group in found.Offsets.Keys.Except(own).Order(StringComparer.Ordinal))
        {
            long unread = 0;
            foreach ((int index, long committed) in found.Offsets[group].Index())
            {
                LetterRange range = new(Math.Max(committed, logs[index].First), logs[index].End);
                unread += await contents.CountRecordsAsync(call, topic, index, range);
            }

            if (unread > 0)
                return (group, unread);
        }

        return null;
    }
}
