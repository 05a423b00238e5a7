using System.ComponentModel;
using System.Globalization;
using Broker.Model;

namespace Broker.Client.Connections;

/// <summary>Lets the configuration binder read bootstrap servers from one string or from an array of strings.</summary>
internal sealed class AddressConverter(Type target) : TypeConverter
{
    /// <summary>The binder ignores converters on properties, and the list's type can't carry an attribute.</summary>
    public static void Register()
    {
        TypeConverterAttribute converter = new(typeof(AddressConverter));
        TypeDescriptor.AddAttributes(typeof(HostAndPort), converter);
        TypeDescriptor.AddAttributes(typeof(IReadOnlyList<HostAndPort>), converter);
    }

    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) =>
        sourceType == typeof(string);

    // Some JSON libraries write a type as a string if its converter offers that. Their output must not change.
    public override bool CanConvertTo(ITypeDescriptorContext? context, Type? destinationType) => false;

    public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value)
    {
        IReadOnlyList<HostAndPort> addresses = ClientOptions.For((string)value).BootstrapServers;
        return target == typeof(HostAndPort) ? addresses.Single() : addresses;
    }
}
