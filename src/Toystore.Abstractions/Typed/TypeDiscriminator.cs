using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>Reads the member by which a polymorphic contract records the type of an object.</summary>
internal static class TypeDiscriminator
{
    /// <summary>Returns the derived type that the object at a reader names; null if it names none that the contract has.</summary>
    /// <param name="reader">A copy of the reader, at the start of the object.</param>
    /// <param name="contract">The contract of the base type.</param>
    public static Type? TypeOf(Utf8JsonReader reader, JsonTypeInfo contract)
    {
        if (contract.PolymorphismOptions is not { } polymorphism)
        {
            return null;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals(polymorphism.TypeDiscriminatorPropertyName))
            {
                reader.Read();
                object? stored = reader.TokenType switch
                {
                    JsonTokenType.String => reader.GetString(),
                    JsonTokenType.Number when reader.TryGetInt32(out var number) => number,
                    _ => null,
                };
                return polymorphism.DerivedTypes.FirstOrDefault(each => stored?.Equals(each.TypeDiscriminator) == true).DerivedType;
            }

            reader.Skip();
        }

        return null;
    }
}
