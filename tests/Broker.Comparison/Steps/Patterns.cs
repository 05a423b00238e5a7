using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>Subscriptions by a regular expression, in the consumer protocol (KIP-848).</summary>
internal sealed class Patterns(Session session)
{
    /// <summary>Kafka resolves a pattern in the background, so heartbeats go on this long after a change.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(500);

    private int _groups;

    /// <summary>What follows the sequence's prefix. The last six are not RE2.</summary>
    private static string[] Endings =>
    [
        ".*", "a", "[ab]", "a|b", "[^a]", "(?i)A", @"\w", "[[:alpha:]]", @"\pL", @"\Qa\E", "(?P<n>b)", "a{1,1000}",
        "a$", "", "c", "(?=a)a", @"(a)\1", "a{1001}", "a++", "(", "[b-a]",
    ];

    /// <summary>librdkafka joins all patterns of a subscription like this.</summary>
    public static string Join(string prefix, int count) => string.Join(
        '|', Enumerable.Range(1, count - 1).Select(i => $"(^{prefix}other-{i}.*)").Append($"(^{prefix}a.*)"));

    /// <summary>Joins a new group, and records the topics that the member is assigned.</summary>
    public async Task SubscribeAsync()
    {
        Coordinator group = session.Group($"p{_groups++}");
        string pattern = session.Dice.Chance(20)
            ? Join(session.Prefix, session.Dice.Pick(2, 50, 250))
            : $"{session.Prefix}(?:{session.Dice.Pick(Endings)})";
        ConsumerGroupHeartbeatRequest join = new()
        {
            GroupId = group.Key,
            MemberId = "p!0",
            RebalanceTimeoutMs = 120_000,
            SubscribedTopicRegex = pattern,
            TopicPartitions = [],
        };
        ConsumerGroupHeartbeatResponse response = await session.QueryAsync(join, group);
        SortedSet<string> assigned = new(StringComparer.Ordinal);
        ConsumerGroupHeartbeatRequest heartbeat = new() { GroupId = group.Key, MemberId = join.MemberId };
        for (int quiet = 0; quiet < 5 && response.ErrorCode == ErrorCode.None; quiet++)
        {
            foreach (var topic in response.Assignment?.TopicPartitions ?? [])
                quiet = assigned.Add(session.Text.Of(topic.TopicId)) ? 0 : quiet;
            await Task.Delay(QuietTime / 5);
            heartbeat.MemberEpoch = response.MemberEpoch;
            response = await session.QueryAsync(heartbeat, group);
        }

        session.Note("Pattern", join, $"{response.ErrorCode} [{string.Join(' ', assigned)}]");
        heartbeat.MemberEpoch = -1;
        await session.QueryAsync(heartbeat, group);
    }
}
