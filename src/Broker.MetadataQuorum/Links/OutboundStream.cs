namespace Broker.MetadataQuorum;

/// <summary>Carries DotNext's requests to a voter, one at a time, and reports their progress to the link.</summary>
internal sealed class OutboundStream(Stream inner, VoterLink link, VoterLinks links, TimeProvider time)
    : VoterStream(inner, links.CheckInterval, time)
{
    private bool _isSending;
    private bool _isElection;
    private bool _isVote;
    private int _received;

    protected override bool ExpectsData => true;

    protected override void OnWrite(ReadOnlySpan<byte> bytes)
    {
        if (_isSending)
            return;
        (_isSending, _isElection, _received) = (true, VoterWire.IsElection(bytes), 0);
        _isVote = VoterWire.IsVote(bytes);
        if (_isVote)
            links.RequestingVote();
        link.Requested();
    }

    protected override void OnRead(ReadOnlySpan<byte> bytes)
    {
        _isSending = false;
        _received += bytes.Length;
        if (_isElection ? _received == VoterWire.ResponseSize && bytes is [.., VoterWire.Granted] : !bytes.IsEmpty)
            link.Supported();
    }

    protected override bool Abandons(TimeSpan waited)
    {
        bool abandons =
            _isElection ? links.AbandonsElection(link, waited, _isVote) : links.AbandonsReplication(link, waited);
        if (abandons && link.IsUp)
            link.Fail("it did not respond to a request");
        return abandons;
    }
}
