using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using MessagePack;
using MessagePack.Formatters;

namespace Broker.Client.Serialization;

/// <summary>
/// Fails where MessagePack's generated formatters lose data: they write a subclass as its declared class, and one that
/// its union does not list as nil. Thread-safe.
/// </summary>
internal sealed class WholeValueResolver(IFormatterResolver inner) : IFormatterResolver
{
    private readonly ConcurrentDictionary<Type, object?> _formatters = [];
    private readonly Subclasses _subclasses = Subclasses.ForMessagePack();

    public IMessagePackFormatter<T>? GetFormatter<T>() => typeof(T).IsSealed
        ? inner.GetFormatter<T>()
        : (IMessagePackFormatter<T>?)_formatters.GetOrAdd(typeof(T), static (_, self) => self.Create<T>(), this);

    private static bool IsIn(Type type, string root) => type.Namespace?.Split('.')[0] == root;

    // The application's own formatters, and the typeless ones, handle subclasses themselves.
    private IMessagePackFormatter<T>? Create<T>()
    {
        IMessagePackFormatter<T>? formatter = inner.GetFormatter<T>();
        return formatter is not null && IsIn(formatter.GetType(), "MessagePack")
            && !formatter.GetType().Name.Contains("Typeless", StringComparison.Ordinal)
            && !IsIn(typeof(T), "System") && !typeof(T).IsAssignableTo(typeof(IEnumerable))
            ? new Checked<T>(formatter, _subclasses)
            : formatter;
    }

    private sealed class Checked<T>(IMessagePackFormatter<T> formatter, Subclasses subclasses)
        : IMessagePackFormatter<T>
    {
        private readonly HashSet<Type?> _union =
            [.. typeof(T).GetCustomAttributes<UnionAttribute>(inherit: false).Select(each => each.SubType)];

        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options)
        {
            if (value?.GetType() is { } actual && actual != typeof(T)
                && (_union.Count > 0 ? !_union.Contains(actual) : subclasses.AddsData(typeof(T), actual)))
            {
                throw new NotSupportedException(
                    $"a {actual.Name} would lose data if it were sent as a {typeof(T).Name}; declare it with its own "
                    + "type, or list it in a [Union] of an interface or abstract class");
            }

            formatter.Serialize(ref writer, value, options);
        }

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) =>
            formatter.Deserialize(ref reader, options);
    }
}
