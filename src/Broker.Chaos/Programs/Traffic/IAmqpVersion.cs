using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Frames that are forwarded together.</summary>
/// <param name="Exchange">Null if no fault aims at them.</param>
/// <param name="Reject">For a write: returns what both sides get instead, if a fault rejects it.</param>
internal sealed record AmqpMessage(
    byte[] Bytes, Exchange? Exchange = null, Func<(byte[] ToBroker, byte[] ToProgram)>? Reject = null);

/// <summary>Interprets the frames of one AMQP connection. Calls do not overlap.</summary>
internal interface IAmqpVersion
{
    /// <summary>The program's client, as far as the frames so far show.</summary>
    ClientLibrary Library { get; }

    /// <summary>The size of the frame that begins with these eight bytes.</summary>
    long SizeOf(ReadOnlySpan<byte> header);

    /// <summary>Returns null if it keeps the frame until the rest of its message has arrived.</summary>
    AmqpMessage? FromProgram(byte[] frame);

    /// <inheritdoc cref="FromProgram"/>
    AmqpMessage? FromBroker(byte[] frame);
}
