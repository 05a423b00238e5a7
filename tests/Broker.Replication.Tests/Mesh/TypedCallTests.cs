using System.Globalization;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

public sealed class TypedCallTests : IAsyncLifetime
{
    private static readonly PeerCodec<int> Number = new(
        number => PeerCodec.Text.Encode(number.ToString(CultureInfo.InvariantCulture)),
        body => int.Parse(body.Span, CultureInfo.InvariantCulture));

    private static readonly PeerCall<int, int> AddCaller = new(new(1), Number, Number);
    private readonly MeshUnderTest _one = new(1);
    private readonly MeshUnderTest _two = new(2);
    private int _served;

    public async ValueTask InitializeAsync()
    {
        _two.Mesh.Serve(AddCaller, (caller, number) =>
        {
            _served++;
            return number + caller.Value;
        });
        await MeshUnderTest.Connect(_one, _two);
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    [Fact]
    public async Task A_call_is_sent_from_its_level_on_and_served_at_any_level()
    {
        PeerCall<int, int> gated = AddCaller with { RequiredLevel = 10 };
        _one.Mesh.ClusterLevel = () => 9;
        Assert.Equal(new(PeerCallStatus.UnknownMethod), await SendAsync(gated, 41));
        Assert.Equal(0, _served);

        _one.Mesh.ClusterLevel = () => 10;
        Assert.Equal(new(PeerCallStatus.Ok, 42), await SendAsync(gated, 41));
    }

    [Fact]
    public async Task A_malformed_request_fails_before_the_handler_and_keeps_the_session()
    {
        PeerCall<string, int> text = new(AddCaller.Method, PeerCodec.Text, Number);
        Assert.Equal(new(PeerCallStatus.Failed), await SendAsync(text, "many"));
        Assert.Equal(0, _served);
        Assert.Equal(new(PeerCallStatus.Ok, 2), await SendAsync(text, "1"));
    }

    [Fact]
    public async Task A_malformed_or_mismatched_response_is_a_failure()
    {
        _two.Mesh.Serve(new PeerCall<int, string>(new(2), Number, PeerCodec.Text), (_, _) => "many");
        Assert.Equal(new(PeerCallStatus.Failed), await SendAsync(AddCaller with { Method = new(2) }, 1));
        Assert.Equal(new(PeerCallStatus.Failed), await SendAsync(AddCaller with { Matches = (a, b) => a == b }, 1));
        Assert.Equal(new(PeerCallStatus.Ok, 2), await SendAsync(AddCaller with { Matches = (a, b) => a < b }, 1));
    }

    private ValueTask<PeerResult<int>> SendAsync<T>(PeerCall<T, int> call, T request) => _one.Mesh.SendAsync(
        _two.Address.Broker, call, request, Eventually.Deadline, TestContext.Current.CancellationToken);
}
