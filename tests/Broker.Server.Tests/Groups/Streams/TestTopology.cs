using System.Globalization;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Streams;

namespace Broker.Server.Tests.Groups.Streams;

internal static class TestTopology
{
    /// <param name="text">
    /// Subtopologies, separated by ';'. A topic is a source, or starts with '-' (a repartition source), '+' (a
    /// repartition sink) or '#' (a changelog), and may end with ':' and a count. 'join' copartitions all inputs.
    /// </param>
    public static Topology Parse(string text, int epoch = 0) =>
        TopologyCodec.Read(TopologyCodec.MessageOf(new(epoch, text.Split(';').Select(ParsePart))));

    public static HeartbeatArgs Join(string member, string process, Topology topology) => new()
    {
        MemberId = member,
        Epoch = 0,
        ClientId = "",
        ClientHost = "",
        RebalanceTimeout = TimeSpan.FromMinutes(1),
        Owned = PartitionSet.Empty,
        Streams = new() { Topology = topology, ProcessId = process, Endpoint = new(process, 80), Tags = [("a", "b")] },
    };

    private static Subtopology ParsePart(string text, int index)
    {
        string[] words = [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)];
        string[] sources = [.. words.Where(word => word != "join" && word[0] is not ('-' or '+' or '#'))];
        Subtopology part = new($"{index}", sources, With('-'), [.. With('+').Select(one => one.Name)], With('#'), []);
        return words.Contains("join") ? part with { CopartitionGroups = [[.. part.Inputs]] } : part;

        InternalTopic[] With(char mark) =>
        [
            .. from word in words
               where word[0] == mark
               let fields = $"{word[1..]}:0".Split(':')
               select new InternalTopic(
                   fields[0], int.Parse(fields[1], CultureInfo.InvariantCulture), 0, [("retention.ms", "-1")]),
        ];
    }
}
