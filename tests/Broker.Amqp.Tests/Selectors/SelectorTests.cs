using System.Text.RegularExpressions;
using Broker.Amqp.Messages;
using Broker.Amqp.Selectors;
using Broker.Server.Queues.Selectors;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Tests.Selectors;

public sealed class SelectorTests
{
    private static readonly byte[] Message = Sample.Text(
        "",
        new Header { Durable = true },
        new Properties { Subject = "car", CorrelationId = 7UL },
        Sample.Properties(("n", 5), ("f", 2.5f), ("s", "it's_50%"), ("yes", true), ("max", long.MaxValue)));

    private static OutgoingRecord Sent => new MessageRecord(Message, 0).Record;

    /// <param name="expected">Null for unknown, which neither the selector nor its negation matches.</param>
    [Theory]
    [InlineData("n = 5 and n <> 6 AND n >= 5 AND n < 5.5 AND f = 2.5f", true)]
    [InlineData("1 + 2 * n - 7 / 2 = 8 AND -(n) = -5 AND n / 2.0 = f AND 10 - 3 - 2 = n", true)]
    [InlineData("0x10 = 16L AND 010 = 8 AND 1e2 = 100 AND .5 = 5E-1 AND -9223372036854775808 < 0", true)]
    [InlineData("max = 9223372036854775806", false)]
    [InlineData("n / 0 = 1", null)]
    [InlineData("N = 5", null)]
    [InlineData("missing = 1 OR yes", true)]
    [InlineData("missing = 1 OR NOT yes", null)]
    [InlineData("missing = 1 AND FALSE", false)]
    [InlineData("TRUE OR FALSE AND FALSE", true)]
    [InlineData("n = '5'", false)]
    [InlineData("n <> '5'", false)]
    [InlineData("s > s", false)]
    [InlineData("missing IS NULL AND n IS NOT NULL", true)]
    [InlineData("n BETWEEN 5 AND 6 AND n NOT BETWEEN 1 AND 4", true)]
    [InlineData("n BETWEEN missing AND 4", false)]
    [InlineData("n BETWEEN missing AND 6", null)]
    [InlineData("n NOT BETWEEN 6 AND missing", true)]
    [InlineData("s IN ('a', 'it''s_50%') AND s NOT IN ('b')", true)]
    [InlineData("missing NOT IN ('a')", null)]
    [InlineData("s LIKE 'it_s%' AND s LIKE '%!_50!%' ESCAPE '!' AND s NOT LIKE 'it'", true)]
    [InlineData("JMSType = 'car' AND JMSPriority = 4 AND JMSDeliveryMode = 'PERSISTENT'", true)]
    [InlineData("JMSCorrelationID = 'ID:AMQP_ULONG:7' AND JMSMessageID IS NULL", true)]
    public void Selectors_follow_the_JMS_rules(string text, bool? expected) => Assert.Equal(
        (expected == true, expected == false),
        (Passes(text, Sent), Passes($"NOT ({text})", Sent)));

    [Theory]
    [InlineData("n =", "position 4: expected a value")]
    [InlineData("n = 'a", "closing quote")]
    [InlineData("n == 1", "expected a value")]
    [InlineData("n = 1 1", "unexpected '1'")]
    [InlineData("n + 1", "expected a boolean")]
    [InlineData("'a' < 'b'", "expected a number")]
    [InlineData("n = 99999999999999999999", "not a number")]
    [InlineData("s LIKE 'a!' ESCAPE '!'", "escape character")]
    [InlineData("s IN (1)", "expected a string")]
    [InlineData("n != 1", "unexpected '!'")]
    public void An_invalid_selector_names_the_problem(string text, string problem) =>
        Assert.Contains(problem, Assert.Throws<FormatException>(() => Selector.Parse(text)).Message);

    [Fact]
    public void Length_depth_and_patterns_are_limited()
    {
        string[] tooLarge =
        [
            new('a', SelectorParser.MaxLength + 1), new('(', 4000), new('-', 4000), Repeat("NOT ", 1000),
            Repeat("s LIKE '' OR ", SelectorParser.MaxPatterns + 1), $"s LIKE '{new string('_', 128)}'",
        ];

        Assert.All(tooLarge, text => Assert.Contains(
            "at most", Assert.Throws<FormatException>(() => Selector.Parse(text)).Message));
        Assert.True(Selector.Parse(Repeat("1+", 2000) + "0 = 2000").Matches(Sections.Parse(Message)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_subscription_reads_a_Kafka_header_as_the_type_that_it_needs(bool isForwarded)
    {
        OutgoingRecord record = new(null, null)
        {
            Headers = [.. isForwarded ? Sent.Headers! : [], Sample.Header("n", "12"), Sample.Header("JMSType", "car")],
        };

        Assert.True(Passes("n > 9 AND n = '12' AND n LIKE '1_' AND JMSType = 'car' AND JMSExpiration = 0", record));
    }

    [Fact]
    public void Like_agrees_with_regular_expressions()
    {
        var random = new Random(2);
        for (int i = Tier.Scale(14_000); i > 0; i--)
        {
            string pattern = random.GetString("ab%_", random.Next(7)), text = random.GetString("ab", random.Next(9));
            Assert.Equal(
                Regex.IsMatch(text, $"^{pattern.Replace("%", ".*").Replace('_', '.')}$"),
                new LikePattern(pattern, null, 0).Matches(text));
        }
    }

    [Fact]
    public void A_fuzzed_selector_is_refused_or_evaluated()
    {
        string[] tokens = ("n f s yes missing max 0 -1 1.5 0x 09 1e 'a' '%' ' \" ( ) , + - * / = <> < >= AND OR NOT "
            + "BETWEEN IN LIKE ESCAPE IS NULL TRUE . \0 é").Split(' ');
        (var random, int valid) = (new Random(3), 0);
        for (int i = Tier.Scale(140_000); i > 0; i--)
        {
            string text = string.Join(i % 4 == 0 ? "" : " ", random.GetItems(tokens, random.Next(1, 8)));
            if (Record.Exception(() => Selector.Parse(text).Matches(Sections.Parse(Message))) is { } refusal)
                Assert.IsType<FormatException>(refusal);
            else
                valid++;
        }

        Assert.True(valid > 50);
    }

    private static bool Passes(string selector, OutgoingRecord record) =>
        new MessageFilter(Peer.From("", selector).FilterSet, 1).Passes(Sample.Stored(record), 0);

    private static string Repeat(string text, int times) => string.Concat(Enumerable.Repeat(text, times));
}
