using Broker.Metadata;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Fetching;
using Broker.Server.Tests.Security;
using FsCheck.Xunit;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Handlers.Fetching;

/// <summary>
/// Sends each request both to a handler with implicit sessions and to one without a budget for them. Both must respond
/// at the same moment, and with the same bytes.
/// </summary>
public sealed class ImplicitSessionProperties
{
    [Property(MaxTest = 200)]
    public void Responses_equal_those_without_a_session(int seed, int salt)
    {
        using var steps = new Steps();
        var random = new Random((seed * 1000) + salt);
        var time = new FakeTimeProvider();
        using var bench = new HandlerBench(FeatureLevel.Newest, time, SecuredBench.AuthorizerOn);
        var topics = new ChangingTopics(bench, random);
        var client = new SessionlessClient(topics, random);
        FetchSessionCache cache = FetchConnection.NewCache(1000);
        using FetchConnection tested = new(bench, cache), plain = new(bench, FetchConnection.NewCache(0));
        for (int fetch = 0; fetch < 150; fetch++)
        {
            if (random.Next(8) == 0)
                topics.Recover();
            while (random.Next(3) == 0)
                topics.Change();
            if (random.Next(60) == 0)
                topics.ChangeAccess();
            tested.Session.Client = plain.Session.Client = random.Next(50) == 0
                ? bench.Session.Client with { Principal = new("bob") }
                : bench.Session.Client;

            FetchRequest request = client.Next();
            Task<(FetchResponse Response, byte[] Bytes)> expected = plain.FetchAsync(request, client.Version);
            Task<(FetchResponse Response, byte[] Bytes)> actual = tested.FetchAsync(request, client.Version);
            while (!IsAnswered(expected, actual))
                Pass();
            Assert.Equal(Describe(expected.Result.Response), Describe(actual.Result.Response));
            Assert.Equal(expected.Result.Bytes, actual.Result.Bytes);
            client.Take(actual.Result.Response);
        }

        bool IsAnswered(Task expected, Task actual)
        {
            steps.RunAll();
            Assert.Equal(expected.IsCompleted, actual.IsCompleted);
            return expected.IsCompleted;
        }

        void Pass()
        {
            // A revocation comes alone. With new records of its topic, only the fetch without a session would read
            // those and then drop them, which leaves less space for other partitions.
            int changes = random.Next(4);
            if (changes == 0 && random.Next(10) == 0)
                topics.ChangeAccess();
            for (; changes > 0; changes--)
                topics.Change();
            if (random.Next(100) == 0)
            {
                cache.Implicit.Capacity = 0;
                cache.Implicit.Trim();
                cache.Implicit.Capacity = cache.MaxPartitions;
            }

            // A fetch with a minimum size pauses after each wake-up, and their number may differ.
            for (int i = 0; i < 4; i++)
            {
                steps.RunAll();
                time.Advance(TimeSpan.FromMilliseconds(50));
            }
        }
    }

    private static IEnumerable<string> Describe(FetchResponse response) => response.Responses
        .SelectMany(topic => topic.Partitions)
        .Select(each => $"{each.PartitionIndex}: {each.ErrorCode}, to {each.HighWatermark}, {each.Records.Length} B");

    /// <summary>Holds back continuations, so that both fetches see the same changes, also several at once.</summary>
    private sealed class Steps : SynchronizationContext, IDisposable
    {
        private readonly SynchronizationContext? _outer = Current;
        private readonly Queue<Action> _due = [];

        public Steps() => SetSynchronizationContext(this);

        public override void Post(SendOrPostCallback d, object? state) => _due.Enqueue(() => d(state));

        public void RunAll()
        {
            while (_due.TryDequeue(out Action? next))
                next();
        }

        public void Dispose() => SetSynchronizationContext(_outer);
    }
}
