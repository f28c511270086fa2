import { Platform, TextInput, View, type TextInputProps } from "react-native";

import { part } from "../parts";
import { MEASURES, SIZES } from "../style/design";
import { themed, useTheme } from "../style/theme";
import { Icon } from "./Icon";

export interface FieldProps extends TextInputProps {
  label: string;
  isSearch?: boolean;
}

/** The props that all text inputs share. */
export function useInputProps(label: string) {
  const { colors, scheme } = useTheme();
  return {
    "aria-label": label,
    placeholder: label,
    placeholderTextColor: colors.quiet,
    cursorColor: colors.accent,
    selectionColor: Platform.OS === "ios" ? colors.accent : undefined,
    keyboardAppearance: scheme,
    style: useFieldStyles().input,
  };
}

export const Field = part("Field", function Field({ label, isSearch, ...props }) {
  return (
    <View style={useFieldStyles().field}>
      {isSearch && <Icon name="search" size={20} />}
      <TextInput
        {...useInputProps(label)}
        {...(isSearch && { autoCorrect: false, autoCapitalize: "none", enterKeyHint: "search", maxLength: 80 })}
        {...props}
      />
    </View>
  );
});

export const useFieldStyles = themed(({ colors, font, textScale, isRtl }) => ({
  field: {
    flexDirection: "row",
    alignItems: "center",
    gap: 8,
    minHeight: MEASURES.control,
    paddingHorizontal: 12,
    borderRadius: MEASURES.radius,
    backgroundColor: colors.hover,
  },
  input: {
    flex: 1,
    minWidth: 0,
    maxHeight: 150,
    paddingTop: 10,
    paddingBottom: 10,
    paddingHorizontal: 0,
    color: colors.text,
    fontFamily: font,
    fontSize: SIZES.body * textScale,
    textAlign: isRtl ? "right" : undefined,
    outlineStyle: "solid",
    outlineWidth: 0,
  },
}));
