using System.Globalization;
using System.Text;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>A message as a queue shows it. Its body is its id, padded to a fixed size.</summary>
/// <param name="Key">Its routing key, which dead-lettering can replace.</param>
internal sealed record QueuedMessage(int Id, string Key)
{
    public const int BodyBytes = 100;

    public static byte[] BodyOf(int id) => Encoding.ASCII.GetBytes($"{id,BodyBytes}");

    public static QueuedMessage Parse(ReadOnlySpan<byte> body, string key) =>
        int.TryParse(body, CultureInfo.InvariantCulture, out int id)
            ? new(id, key)
            : throw new ViolationException("Corrupt", "a queue has a body that was never published");
}
