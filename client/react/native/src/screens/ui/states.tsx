// What a screen shows in place of its content.

import { Component, type ReactNode } from "react";
import { ActivityIndicator, ScrollView, StyleSheet, View } from "react-native";

import { part } from "../parts";
import { layout, useTheme } from "../style/theme";
import { useTexts } from "../words/context";
import { errorText } from "../words/sentences";
import { Button, type ButtonProps } from "./buttons";
import type { IconName } from "./Icon";
import { IconDisc } from "./ListItem";
import { Text } from "./Text";

export interface EmptyStateProps {
  icon: IconName;
  title?: string;
  hint?: string;
  action?: ButtonProps;
}

export const EmptyState = part("EmptyState", function EmptyState({ icon, title, hint, action }) {
  return (
    <ScrollView contentContainerStyle={[layout.center, styles.state]} keyboardShouldPersistTaps="handled">
      <IconDisc name={icon} size={72} />
      <View style={styles.words}>
        {!!title && (
          <Text role="heading" size="title" bold style={layout.centerText}>
            {title}
          </Text>
        )}
        {!!hint && (
          <Text tone="quiet" style={layout.centerText}>
            {hint}
          </Text>
        )}
      </View>
      {action && <Button {...action} />}
    </ScrollView>
  );
});

export const Loading = part("Loading", function Loading() {
  return <ActivityIndicator aria-label={useTexts().loading} color={useTheme().colors.accent} style={styles.loading} />;
});

export function ErrorState({ error, onRetry }: { error: unknown; onRetry?: () => void }) {
  const t = useTexts();
  return (
    <EmptyState
      icon="warning"
      title={t.error}
      hint={errorText(t, error)}
      action={onRetry && { label: t.retry, onPress: onRetry }}
    />
  );
}

interface BoundaryProps {
  children: ReactNode;
  fallback?: ReactNode;
  /** The data that the children draw. After an error, they are rendered again when it changes. */
  data?: unknown;
}

/** Keeps a screen that fails to render from ending the app. React reports the error. */
export class Boundary extends Component<BoundaryProps, { error: unknown }> {
  override state = { error: null };

  static getDerivedStateFromError = (error: unknown) => ({ error });

  override componentDidUpdate({ data }: BoundaryProps) {
    if (this.state.error && data !== this.props.data) this.setState({ error: null });
  }

  override render() {
    const { error } = this.state;
    if (!error) return this.props.children;
    return this.props.fallback ?? <ErrorState error={error} onRetry={() => this.setState({ error: null })} />;
  }
}

/** Leaves out an app's own part while it throws, as it may for `data` of a shape that it does not know. */
export function Optional({ data, children }: Omit<BoundaryProps, "fallback">) {
  return (
    <Boundary data={data} fallback={<></>}>
      {children}
    </Boundary>
  );
}

const styles = StyleSheet.create({
  state: { flexGrow: 1, padding: 32, gap: 18 },
  words: { gap: 4, maxWidth: "100%" },
  loading: { flexGrow: 1, padding: 8 },
});
