using Broker.Amqp.Wire;
using Broker.Protocol;
using Broker.Server.Network;
using Broker.Server.Queues.Messaging;
using Broker.Server.Security;
using Broker.Server.Security.Sasl;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Sasl;

namespace Broker.Amqp.Connections;

/// <summary>Takes an AMQP 1.0 connection through SASL and the protocol headers.</summary>
internal sealed class Handshake(ConnectionHost host)
{
    private readonly ListenerSecurity? _security = host.Services.Security;
    private Login? _login;

    /// <exception cref="AmqpFault">The client broke the protocol or did not authenticate.</exception>
    /// <exception cref="ClientLostException">The connection has ended.</exception>
    public async Task RunAsync(byte[] header)
    {
        bool needsLogin = _security?.Protocol.Mechanisms.Count > 0;
        bool usesSasl = Frames.SaslHeader.SequenceEqual(header);
        if (usesSasl || needsLogin)
        {
            Reply(Frames.SaslHeader);
            if (!usesSasl)
                throw Refuse("", "the client did not use SASL");
            await (needsLogin ? LogInAsync(_security!) : SkipLoginAsync());
            header = await host.Stream.ReadProtocolHeaderAsync();
        }

        Reply(Frames.AmqpHeader);
        if (!Frames.AmqpHeader.SequenceEqual(header))
            throw new AmqpFault(AmqpFault.FramingError, "The client does not speak AMQP 1.0 or 0-9-1, or expects TLS.");
    }

    private async Task SkipLoginAsync()
    {
        string[] offered = host.Principal == Principal.Anonymous ? ["ANONYMOUS"] : ["EXTERNAL", "ANONYMOUS"];
        string mechanism = (await OfferAsync(offered)).Mechanism.Value;
        bool isOffered = offered.Contains(mechanism);
        Send(new SaslOutcome { OutcomeCode = isOffered ? SaslCode.Ok : SaslCode.Auth });
        if (!isOffered)
            throw Refuse(mechanism, "the listener takes no credentials; see amqp.security.protocol");
    }

    private async Task LogInAsync(ListenerSecurity listener)
    {
        var sasl = new SaslSession(listener, host.Address, login => _login = login) { Certificate = host.Certificate };
        SaslInit init = await OfferAsync(sasl.Mechanisms);
        ErrorCode code = sasl.Begin(init.Mechanism.Value, usesRawMessages: false);
        ArraySegment<byte> message = init.InitialResponse;
        if (code == ErrorCode.None && message.Count == 0)
            message = await ChallengeAsync([]);

        byte[] reply = [];
        while (code == ErrorCode.None && _login is null)
        {
            (code, _, reply) = await Serial.Outside(() => sasl.StepAsync(message));
            if (code == ErrorCode.None && _login is null)
                message = await ChallengeAsync(reply);
        }

        var outcome = new SaslOutcome { OutcomeCode = _login is null ? SaslCode.Auth : SaslCode.Ok };
        if (reply.Length > 0)
            outcome.AdditionalData = reply;
        Send(outcome);
        host.LogIn(
            _login ?? throw new AmqpFault(AmqpFault.UnauthorizedAccess, "Authentication failed."), sasl.Lifetime);
    }

    private Task<SaslInit> OfferAsync(IEnumerable<string> mechanisms)
    {
        Send(new SaslMechanisms { SaslServerMechanisms = new([.. mechanisms.Select(name => new AmqpSymbol(name))]) });
        return ReadAsync<SaslInit>();
    }

    private async Task<ArraySegment<byte>> ChallengeAsync(byte[] challenge)
    {
        Send(new SaslChallenge { Challenge = challenge });
        return (await ReadAsync<SaslResponse>()).Response;
    }

    private async Task<T> ReadAsync<T>()
    {
        InboundFrame frame;
        while (!host.Stream.TryRead(out frame))
            await host.Stream.ReceiveAsync();
        if (host.Stream.FrameBytes > _security?.Protocol.MaxHandshakeBytes)
            throw Refuse("", "a SASL frame exceeds sasl.server.max.receive.size");
        return frame is { IsSasl: true, Command: T expected } ? expected : throw Refuse("", "unexpected SASL frame");
    }

    private AmqpFault Refuse(string mechanism, string reason)
    {
        _security?.Audit.AuthenticationFailed(null, host.Address, _security.Name, mechanism, reason);
        return new AmqpFault(AmqpFault.UnauthorizedAccess, $"Authentication failed: {reason}.");
    }

    private void Send(Performative command) => host.Stream.Write(0, command, isSasl: true);

    private void Reply(ReadOnlySpan<byte> header)
    {
        host.Stream.Output.Raw(header);
        host.Stream.Flush();
    }
}
