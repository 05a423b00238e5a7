using Broker.Server.Http;
using Broker.Server.Services.Listings;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Http;

public sealed class HttpListingTests
{
    private const long Bytes = 4 << 20;

    [Fact]
    public async Task A_client_that_does_not_read_is_disconnected_once_another_request_waits()
    {
        var time = new FakeTimeProvider();
        var memory = new ListingMemory(Bytes / 2, time);
        var stalled = new StalledClient();
        var http = new DefaultHttpContext();
        http.Features.Set<IHttpResponseFeature>(stalled);
        http.Features.Set<IHttpRequestLifetimeFeature>(stalled);
        Task sending = HttpListing.RunAsync(http, memory, Bytes, stalled.SendAsync);

        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((false, Bytes), (sending.IsCompleted, memory.Used));

        Task next = HttpListing.RunAsync(new DefaultHttpContext(), memory, Bytes, () => Task.CompletedTask);
        Assert.False(next.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(stalled.IsAborted);
        await Task.WhenAll(sending, next);
        Assert.Equal(0, memory.Used);
    }

    private sealed class StalledClient : HttpResponseFeature, IHttpRequestLifetimeFeature
    {
        private readonly TaskCompletionSource _aborted = new();
        private Func<Task> _starting = () => Task.CompletedTask;

        public CancellationToken RequestAborted { get; set; }

        public bool IsAborted => _aborted.Task.IsCompleted;

        public override void OnStarting(Func<object, Task> callback, object state) => _starting = () => callback(state);

        public void Abort() => _aborted.TrySetResult();

        public async Task SendAsync()
        {
            await _starting();
            await _aborted.Task;
        }
    }
}
