using Broker.Model;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

public sealed class LoggedRejectionsTests
{
    private static readonly ProcessIncarnation First = ProcessIncarnation.New(new Random(1));
    private static readonly ProcessIncarnation Second = ProcessIncarnation.New(new Random(2));

    [Fact]
    public void Each_reason_is_news_once_from_every_process()
    {
        var told = new LoggedRejections();

        Assert.True(told.IsNews(First, "another cluster"));
        Assert.False(told.IsNews(First, "another cluster"));
        Assert.True(told.IsNews(First, "another version"));
        Assert.True(told.IsNews(Second, "another cluster"));
    }

    [Fact]
    public void Whoever_gives_ever_new_reasons_does_not_fill_the_memory()
    {
        var told = new LoggedRejections();
        for (int i = 0; i < 1001; i++)
            Assert.True(told.IsNews(First, $"{i}"));

        Assert.True(told.IsNews(First, "0"));
    }
}
