using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Reports;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traces;

public sealed class LogSearchTests : IDisposable
{
    private readonly string _log = Path.GetTempFileName();

    public void Dispose() => File.Delete(_log);

    [Theory]
    [InlineData("17", "2027-01-17 12:17:17,017 cannot save order-17: timeout", true)]
    [InlineData("17", "skipping {\"id\":17,\"cents\":5}", true)]
    [InlineData("17", "\e[31m17\e[0m failed", true)]
    [InlineData("17", "gave up on order_17.", true)]
    [InlineData("17", "orders 170, 117, a17 and 17b", false)]
    [InlineData("17", "2027-01-17T17:17:17.17+00:17 Jan 17 17/Jan/2027", false)]
    [InlineData("170", "[2027-01-09 12:00:03,170: INFO] done", false)]
    [InlineData("17", "took 17 ms, 0.17 or 17.5 at 10.0.0.17:17, offset=17, line 17, app.py:17, worker[17]", false)]
    [InlineData("1234", "trace 0a1b2c3d-1234-4abc-8def-0123456789ab", false)]
    [InlineData("0a1b2c3d-1234-4abc-8def-0123456789ab", "saved 0a1b2c3d-1234-4abc-8def-0123456789ab", true)]
    [InlineData("a.1", "ax1 a.10", false)]
    public void Only_the_id_itself_is_a_mention(string id, string line, bool isMention) =>
        Assert.Equal(isMention ? 1 : 0, Search(id, line).Count);

    [Fact]
    public void The_first_and_last_lines_are_quoted_around_the_id()
    {
        string padding = new('x', 5000);

        LogExcerpt log = Search("17", string.Concat(Enumerable.Repeat($"{padding} 17 {padding}\n", 20)));

        Assert.Equal([1, 2, 3, 4, 17, 18, 19, 20], log.Lines.Select(line => line.Number));
        Assert.All(log.Lines, line => Assert.Matches("^…x{100,150} 17 x{100,150}…$", line.Text));
        Assert.Contains("in 20 lines", log.Introduce(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_search_stops_at_its_limit_without_cutting_a_number()
    {
        LogExcerpt log = Search("17", "id 17\nid 170\nid 17\n", maxChars: 11);

        Assert.Equal((1, true), (log.Count, log.IsPartial));
    }

    [Fact]
    public void Control_characters_become_text() => Assert.Equal(
        @"17 \u001b]0;title\u0007\u000d\u202e\u0000!", Search("17", "17 \e]0;title\a\r\u202e\0!").Lines[0].Text);

    private LogExcerpt Search(string id, string text, long maxChars = 1 << 20)
    {
        File.WriteAllText(_log, text);
        return LogSearch.Quote(new() { Id = id, Anomaly = "", Title = "", Steps = [] }, [_log], maxChars)!.Log!;
    }
}
